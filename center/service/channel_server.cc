#include "center/service/channel_server.h"

#include <utility>

#include "common/net/frame.h"

namespace baton::center {

ChannelServer::ChannelServer(NodeContext& context, LedgerHost& host, ServerOptions server,
                             ChannelService::Options service)
    : logger_(context.logger),
      server_(context.loop, context.logger, *this, std::move(server)),
      service_(context.loop, context.logger, host, server_, service,
               [this] { return address().to_string(); }) {}

void ChannelServer::start() {
  phase_ = Phase::kServing;
  service_.start();
  release_held();
}

void ChannelServer::stop(const Status& reason) {
  phase_ = Phase::kStopped;
  service_.stop();
  server_.for_each([&reason](ServerConnection& connection) { connection.close(reason); });
}

void ChannelServer::drain(std::function<void()> done) {
  server_.say_goodbye("the center is stopping");
  service_.drain([this, done = std::move(done)] { server_.drain(done); });
}

CenterMetrics ChannelServer::metrics() const {
  CenterMetrics metrics = service_.metrics();
  metrics.channels_cut += cut_during_replay_;
  return metrics;
}

Result<v1::HelloOk> ChannelServer::on_hello(ServerConnection& connection, const v1::Hello& hello) {
  return service_.on_hello(connection.id(), hello, connection.address());
}

void ChannelServer::on_open(ServerConnection& connection) {
  logger_.info("manager connected",
               {kv("manager", connection.hello().name()), kv("address", connection.address())});
}

void ChannelServer::on_closed(ServerConnection& connection, const Status& reason) {
  logger_.info("manager disconnected",
               {kv("manager", connection.hello().name()), kv("reason", reason)});
  held_.erase(connection.id());
  service_.on_closed(connection.id());
}

Status ChannelServer::on_frame(ServerConnection& connection, const Frame& frame) {
  if (phase_ == Phase::kServing) return dispatch(connection, frame);
  if (phase_ == Phase::kStarting) hold(connection, frame);
  return Status();  // After stop() the connection is closing, and the frame is dropped.
}

Status ChannelServer::dispatch(ServerConnection& connection, const Frame& frame) {
  const ConnectionId id = connection.id();
  service_.heard(id);
  switch (frame.type) {
    case v1::CHANNEL_COMMANDS: {
      v1::ChannelCommands commands;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, commands));
      service_.on_commands(std::move(commands), frame.metadata.size(),
                           {server_, id, frame.request_id});
      break;
    }
    case v1::CHANNEL_QUERY: {
      v1::ChannelQuery query;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, query));
      service_.on_query(query, {server_, id, frame.request_id});
      break;
    }
    case v1::FOLLOW: {
      v1::Follow follow;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, follow));
      service_.on_follow(follow, {server_, id, frame.request_id});
      break;
    }
    case v1::CHANNEL_BEAT: {
      v1::ChannelBeat beat;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, beat));
      service_.on_beat(id, beat);
      break;
    }
    default:
      connection.refuse_type(frame);
  }
  return Status();
}

void ChannelServer::hold(ServerConnection& connection, const Frame& frame) {
  Held& held = held_[connection.id()];
  held.bytes += frame.metadata.size() + sizeof(HeldFrame);
  if (held.bytes > kHeldBytesMax) {
    ++cut_during_replay_;
    return connection.close(Status(ErrorCode::kRetryLater, "this center is replaying its log"));
  }
  held.frames.push_back({frame.type, frame.request_id, std::string(frame.metadata)});
}

void ChannelServer::release_held() {
  for (const auto& [id, held] : std::exchange(held_, {})) {
    for (const HeldFrame& frame : held.frames) {
      ServerConnection* connection = server_.find(id);
      if (connection == nullptr) break;
      const Status status =
          dispatch(*connection, {frame.type, frame.request_id, frame.metadata, {}});
      if (!status.ok()) server_.fail(id, frame.request_id, status);
    }
  }
}

}  // namespace baton::center
