#include "tests/support/scripted_connection.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace baton::sim {

ScriptedConnection::ScriptedConnection(SimScheduler& scheduler, SimNetwork& network,
                                       const std::string& host)
    : scheduler_(scheduler),
      network_(network),
      host_(host),
      loop_(scheduler, host),
      transport_(network, loop_, host) {}

ScriptedConnection::~ScriptedConnection() {
  loop_.kill();
  network_.crash(host_, Death::kProcess);
}

void ScriptedConnection::connect(const Address& to) {
  bool failed = false;
  transport_.connect(to, std::chrono::seconds(1), [this, &failed](Result<ConnectionPtr> result) {
    failed = !result.ok();
    if (failed) return;
    connection_ = std::move(result).value();
    connection_->set_frame_bytes_max(kFrameBytesHardMax);
    connection_->start({[this](const Frame& frame) {
                          heard_.push_back({frame.type, frame.request_id,
                                            std::string(frame.metadata),
                                            std::string(frame.payload)});
                        },
                        [this](const Status&) { closed_ = true; }});
  });
  REQUIRE(scheduler_.run_until([&] { return failed || connection_ != nullptr; },
                               std::chrono::seconds(3)));
  REQUIRE_FALSE(failed);
}

void ScriptedConnection::say(v1::FrameType type, std::uint64_t request,
                             const google::protobuf::MessageLite& message,
                             std::span<const std::string_view> payload) {
  connection_->send(type, request, message, payload);
}

void ScriptedConnection::hang_up() {
  connection_->close(Status(ErrorCode::kUnavailable, "the test hangs up"));
}

ScriptedConnection::Heard ScriptedConnection::await(v1::FrameType type, std::uint64_t request) {
  Heard found;
  INFO("waiting for frame " << v1::FrameType_Name(type) << " of request " << request);
  REQUIRE(
      scheduler_.run_until([&] { return take(type, request, found); }, std::chrono::seconds(3)));
  return found;
}

bool ScriptedConnection::take(v1::FrameType type, std::uint64_t request, Heard& out) {
  const auto found = std::find_if(heard_.begin(), heard_.end(), [&](const Heard& heard) {
    return heard.type == type && (request == 0 || heard.request == request);
  });
  if (found == heard_.end()) return false;
  out = std::move(*found);
  heard_.erase(found);
  return true;
}

bool ScriptedConnection::has(v1::FrameType type) const {
  return std::any_of(heard_.begin(), heard_.end(),
                     [type](const Heard& heard) { return heard.type == type; });
}

bool ScriptedConnection::await_close() {
  return scheduler_.run_until([this] { return closed_; }, std::chrono::seconds(3));
}

}  // namespace baton::sim
