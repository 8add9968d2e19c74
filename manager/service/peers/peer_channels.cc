#include "manager/service/peers/peer_channels.h"

#include <optional>

#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Duration kDialAgainMax = std::chrono::milliseconds(500);

}  // namespace

RequestChannel* PeerChannels::to(const std::string& name) {
  if (const auto link = links_.find(name); link != links_.end()) return link->second.channel.get();
  const std::optional<Address> address = members_.address_of(name);
  if (!address || stopped_) return nullptr;
  ChannelOptions options;
  options.addresses = {*address};
  options.role = v1::ROLE_MANAGER;
  options.what = what_ + " of " + name;
  options.dead_after = dead_after_;
  options.connect_timeout = kConnectionDeadAfter;
  options.retry_max = kDialAgainMax;
  ChannelEvents events;
  events.fill_hello = [this](v1::Hello& hello) {
    to_wire(logs_.identity().cluster, hello.mutable_cluster());
    to_wire(logs_.identity().store, hello.mutable_store());
    hello.set_name(logs_.identity().name);
  };
  events.on_open = [this, name](const v1::HelloOk& hello) {
    if (ClusterId(from_wire(hello.cluster())) != logs_.identity().cluster || hello.name() != name)
      return Status(ErrorCode::kConflict, "another manager answers there");
    links_.at(name).features = PeerFeatures(hello);
    return links_.at(name).channel->channel().admit(name);
  };
  Link& link = links_[name];
  link = {*address, std::make_unique<RequestChannel>(context_.loop, transport_, context_.logger,
                                                     context_.random.next(), std::move(options),
                                                     std::move(events))};
  return link.channel.get();
}

void PeerChannels::on_members() {
  std::erase_if(links_, [this](const auto& link) {
    return members_.address_of(link.first) != link.second.address;
  });
}

void PeerChannels::stop() {
  stopped_ = true;
  links_.clear();
}

}  // namespace baton::manager
