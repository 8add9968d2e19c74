#include "manager/service/copies/copy_links.h"

#include <utility>
#include <vector>

#include "common/net/frame.h"

namespace baton::manager {
namespace {

constexpr int kPartsAtOnce = 2;

Result<CopyLinks::Answer> read_answer(const Frame& frame) {
  if (frame.type == v1::ERROR) {
    v1::Error error;
    BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, error));
    return from_error(error);
  }
  if (frame.type != v1::COPY_PART)
    return Status(ErrorCode::kBadFrame, "the answer is not a part of a copy");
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
  fetches_.emplace(++last_id_, Fetch{name, request, std::move(done), timeout});
  if (!channels_.contains(name)) dial(name, *address);
  start_waiting(name);
}

// A fetch of single records never waits, since a consumer may need it.
void CopyLinks::start_waiting(const std::string& name) {
  int parts = 0;
  for (auto& [id, fetch] : fetches_) {
    if (fetch.name != name) continue;
    const bool is_part = fetch.request.key().empty();
    if (is_part) ++parts;
    if (fetch.timer != 0 || (is_part && parts > kPartsAtOnce)) continue;
    fetch.timer = context_.call_after(fetch.timeout, [this, name] {
      drop(name, {ErrorCode::kUnavailable, "the copy did not answer in time"});
    });
    channels_.at(name)->send(v1::COPY_FETCH, id, fetch.request);
  }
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
      if (fetch.name == name && fetch.timer != 0)
        channels_.at(name)->send(v1::COPY_FETCH, id, fetch.request);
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
  if (!fetches_.contains(frame.request_id)) return;
  const std::string name = fetches_.at(frame.request_id).name;
  finish(frame.request_id, read_answer(frame));
  start_waiting(name);
}

void CopyLinks::drop(const std::string& name, const Status& why) {
  const Status reason = why.with_code(ErrorCode::kUnavailable);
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
