#include "manager/service/dispatcher.h"

#include <utility>

#include "proto/events.pb.h"
#include "proto/peer.pb.h"

#include "common/net/frame.h"
#include "manager/service/act_service.h"
#include "manager/service/center/center_duties.h"
#include "manager/service/consume/courier.h"
#include "manager/service/consume/session_service.h"
#include "manager/service/copies/copies.h"
#include "manager/service/event_relay.h"
#include "manager/service/peers/peer_service.h"
#include "manager/service/produce/produce_service.h"
#include "manager/service/query_service.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// Far more than a valid FOLLOW needs. It keeps clients from flooding the channel to the center.
constexpr std::size_t kFollowBytesMax = 2048;

}  // namespace

Dispatcher::Dispatcher(ServiceContext& context, ServerOptions options, Services services)
    : services_(std::move(services)),
      server_(context.loop, context.logger, *this, std::move(options)) {}

template <typename Service, typename Message, typename Answer>
Status Dispatcher::serve(ConnectionId id, const Frame& frame, Service& service,
                         Status (Service::*method)(const Message&, Reply<Answer>)) {
  Message message;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, message));
  return (service.*method)(message, {server_, id, frame.request_id});
}

Result<v1::HelloOk> Dispatcher::on_hello(ServerConnection& connection, const v1::Hello& hello) {
  if (hello.role() != v1::ROLE_COPY) return services_.greet(hello);
  return services_.shard_copies.on_hello(connection.id(), hello, connection.address());
}

void Dispatcher::close_clients(const Status& reason) {
  server_.for_each([&](ServerConnection& connection) {
    if (connection.role() == v1::ROLE_CLIENT) server_.close(connection.id(), reason);
  });
}

Status Dispatcher::on_frame(ServerConnection& connection, const Frame& frame) {
  if (connection.role() == v1::ROLE_COPY)
    return services_.shard_copies.on_frame(connection.id(), connection.hello(), frame);
  if (connection.role() == v1::ROLE_MANAGER) return on_peer_frame(connection, frame);
  if (!held_.concerns(connection.id(), frame.type) || (held_.empty() && !services_.awaits_leader()))
    return on_client_frame(connection, frame);
  held_.add(connection.id(), frame);
  if (held_.is_full()) serve_held();
  return {};
}

void Dispatcher::release_held() {
  if (!held_.empty() && !services_.awaits_leader()) serve_held();
}

void Dispatcher::serve_held() {
  while (!held_.empty()) {
    ServerConnection* connection = server_.find(held_.first());
    connection != nullptr ? serve_held(*connection)
                          : held_.release(held_.first(), [](const Frame&) {});
  }
}

void Dispatcher::serve_held(ServerConnection& connection) {
  held_.release(connection.id(), [&](const Frame& frame) {
    if (const Status status = on_client_frame(connection, frame); !status.ok())
      connection.send_error(frame.request_id, status);
  });
}

Status Dispatcher::on_client_frame(ServerConnection& connection, const Frame& frame) {
  const ConnectionId id = connection.id();
  switch (frame.type) {
    case v1::PRODUCE:
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, produce_));
      return services_.produce.on_produce(produce_, frame.payload, {server_, id, frame.request_id});
    case v1::PRODUCER_RESOLVED:
      return on_producer_resolved(id, frame);
    case v1::OPERATIONS:
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, operations_));
      return services_.sessions.on_operations(operations_, frame.payload,
                                              {server_, id, frame.request_id});
    case v1::ATTACH:
      return serve(id, frame, services_.sessions, &SessionService::on_attach);
    case v1::DEMAND:
      return serve(id, frame, services_.sessions, &SessionService::on_demand);
    case v1::END_WAIT:
      return serve(id, frame, services_.sessions, &SessionService::on_end_wait);
    case v1::HEARTBEAT:
      return serve(id, frame, services_.sessions, &SessionService::on_heartbeat);
    case v1::ACT:
      return serve(id, frame, services_.acts, &ActService::on_act);
    case v1::QUERY:
      return serve(id, frame, services_.queries, &QueryService::on_query);
    case v1::FOLLOW:
      if (frame.metadata.size() > kFollowBytesMax) {
        return Status(ErrorCode::kInvalidArgument, "a FOLLOW may have at most 2,048 bytes");
      }
      return serve(id, frame, services_.events, &EventRelay::on_follow);
    default:
      connection.refuse_type(frame);
      return {};
  }
}

Status Dispatcher::on_peer_frame(ServerConnection& connection, const Frame& frame) {
  switch (frame.type) {
    case v1::PEER_FETCH:
      return serve(connection.id(), frame, services_.peers, &PeerService::on_fetch);
    case v1::PEER_BEAT: {
      v1::PeerBeat beat;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, beat));
      services_.peers.on_beat(beat, connection.id(), connection.hello().name());
      return {};
    }
    default:
      connection.refuse_type(frame);
      return {};
  }
}

Status Dispatcher::on_producer_resolved(ConnectionId id, const Frame& frame) {
  v1::ProducerResolved resolved;
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, resolved));
  const ProducerId producer(from_wire(resolved.producer()));
  if (!producer) return {};
  services_.produce.resolve(id, producer, ProducerSeq(resolved.resolved_below()));
  services_.duties.report_resolved(resolved);
  return {};
}

void Dispatcher::on_drained(ServerConnection& connection) {
  if (connection.role() != v1::ROLE_CLIENT) return;
  services_.courier.go_on(connection.id());
  services_.events.on_drained(connection.id());
}

void Dispatcher::on_closed(ServerConnection& connection, const Status&) {
  if (connection.role() == v1::ROLE_COPY)
    return services_.shard_copies.on_closed(connection.id(), connection.hello());
  if (connection.role() != v1::ROLE_CLIENT) return services_.peers.on_closed(connection.id());
  serve_held(connection);  // A consumer that leaves need not wait for the answer.
  services_.produce.on_closed(connection.id());
  services_.sessions.on_closed(connection.id());
  services_.events.on_closed(connection.id());
  services_.courier.go_on(connection.id());
}

}  // namespace baton::manager
