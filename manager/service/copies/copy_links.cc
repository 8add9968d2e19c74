#include "manager/service/copies/copy_links.h"

#include <utility>
#include <vector>

#include "common/net/frame.h"

namespace baton::manager {
namespace {

Result<CopyLinks::Answer> read_answer(const Frame& frame) {
  if (frame.type == v1::ERROR) {
    v1::Error error;
    BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, error));
    return from_error(error);
  }
  CopyLinks::Answer answer;
  v1::CopyPart& head = answer.head;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, head));
  const std::vector<std::uint32_t> lengths(head.length().begin(), head.length().end());
  BATON_ASSIGN_OR_RETURN(const std::vector<std::string_view> values,
                         cut_payload(frame.payload, lengths));
  if (head.key_size() != 0 && head.key_size() != head.length_size())
    return Status(ErrorCode::kBadFrame, "a part has not one key for each value");
  answer.content = {
      {head.key().begin(), head.key().end()}, {values.begin(), values.end()}, head.is_last()};
  return answer;
}

}  // namespace

void CopyLinks::fetch(const std::string& name, const v1::CopyFetch& request, Duration timeout,
                      Done done) {
  const std::optional<Address> address = mesh_.address_of(name);
  if (!address || !mesh_.reaches(name)) {
    return context_.post([done = std::move(done)] {
      done(Status(ErrorCode::kUnavailable, "the copy cannot be reached"));
    });
  }
  const std::uint64_t id = ++last_id_;
  const Loop::TimerId timer = context_.call_after(timeout, [this, name] {
    drop(name, {ErrorCode::kUnavailable, "the copy did not answer in time"});
  });
  fetches_.emplace(id, Fetch{name, request, std::move(done), timer});
  const auto channel = channels_.find(name);
  if (channel == channels_.end()) return dial(name, *address);
  channel->second->send(v1::COPY_FETCH, id, request);
}

void CopyLinks::dial(const std::string& name, const Address& address) {
  ChannelOptions options;
  options.addresses = {address};
  options.role = v1::ROLE_COPY;
  options.what = "copies of " + name;
  ChannelEvents events;
  events.fill_hello = [this, name](v1::Hello& hello) { mesh_.introduce(name, hello); };
  events.on_open = [this, name](const v1::HelloOk&) {
    for (const auto& [id, fetch] : fetches_) {
      if (fetch.name == name) channels_.at(name)->send(v1::COPY_FETCH, id, fetch.request);
    }
    return Status();
  };
  events.on_frame = [this](const Frame& frame) { on_frame(frame); };
  events.on_closed = events.on_failed = [this, name](const Status& why) { drop(name, why); };
  channels_[name] = Channel::create(context_.loop, transport_, context_.logger,
                                    context_.random.next(), std::move(options), std::move(events));
  channels_[name]->start();
}

void CopyLinks::on_frame(const Frame& frame) {
  if (fetches_.contains(frame.request_id)) finish(frame.request_id, read_answer(frame));
}

void CopyLinks::drop(const std::string& name, const Status& why) {
  const Status reason(ErrorCode::kUnavailable, why.message());
  // This may be the channel's own callback.
  if (auto channel = channels_.extract(name))
    context_.post([gone = std::shared_ptr<Channel>(std::move(channel.mapped()))] {});
  std::vector<std::uint64_t> ids;
  for (const auto& [id, fetch] : fetches_) {
    if (fetch.name == name) ids.push_back(id);
  }
  for (const std::uint64_t id : ids) finish(id, reason);
}

void CopyLinks::finish(std::uint64_t id, Result<Answer> answer) {
  const auto fetch = fetches_.extract(id);
  context_.loop.cancel(fetch.mapped().timer);
  fetch.mapped().done(std::move(answer));
}

}  // namespace baton::manager
