#include "manager/service/dispatcher.h"

#include <utility>

#include "proto/events.pb.h"
#include "proto/peer.pb.h"

#include "common/net/frame.h"
#include "manager/service/access/callers.h"
#include "manager/service/access/link_checks.h"
#include "manager/service/access/user_service.h"
#include "manager/service/act_service.h"
#include "manager/service/backups/backup_service.h"
#include "manager/service/center/center_duties.h"
#include "manager/service/consume/courier.h"
#include "manager/service/consume/session_service.h"
#include "manager/service/copies/copies.h"
#include "manager/service/event_relay.h"
#include "manager/service/exchange_service.h"
#include "manager/service/forwarding/forwarder.h"
#include "manager/service/peers/peer_service.h"
#include "manager/service/produce/produce_service.h"
#include "manager/service/query_service.h"
#include "manager/service/search/shard_searcher.h"
#include "manager/service/status/status_service.h"
#include "manager/service/topics/topic_service.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

// Far more than a valid FOLLOW needs. It keeps clients from flooding the channel to the center.
constexpr std::size_t kFollowBytesMax = 2048;

}  // namespace

Dispatcher::Dispatcher(ServiceContext& context, ServerOptions options, Services services)
    : services_(std::move(services)),
      payload_bytes_max_(options.payload_bytes_max),
      server_(context.loop, context.logger, *this, std::move(options)) {}

template <typename Answer, typename Message, typename Handle>
Status Dispatcher::serve(ConnectionId id, const Frame& frame, Message& message, Handle handle) {
  BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, message));
  const Reply<Answer> reply(server_, id, frame.request_id);
  const Caller& caller = services_.callers.of(id);
  // It was cut off, and its held requests must not reach the center without a name.
  if (services_.gate.has_auth() && caller.user.empty()) return {};
  const Status allowed = services_.gate.check(caller, permit_for(message));
  if (allowed.ok()) return handle(reply);
  if (frame.request_id != 0) reply.fail(allowed);
  return {};
}

template <typename Service, typename Message, typename Answer>
Status Dispatcher::serve(ConnectionId id, const Frame& frame, Service& service,
                         Status (Service::*method)(const Message&, Reply<Answer>)) {
  Message message;
  return serve<Answer>(id, frame, message,
                       [&](Reply<Answer> reply) { return (service.*method)(message, reply); });
}

Result<v1::HelloOk> Dispatcher::on_hello(ServerConnection& connection, const v1::Hello& hello) {
  if (hello.role() == v1::ROLE_COPY)
    return services_.shard_copies.on_hello(connection.id(), hello, connection.address());
  BATON_ASSIGN_OR_RETURN(v1::HelloOk answer, services_.greet(hello));
  if (hello.role() != v1::ROLE_CLIENT) return answer;
  BATON_ASSIGN_OR_RETURN(const Shown shown, services_.forwarder.shown_by(connection));
  BATON_RETURN_IF_ERROR(services_.callers.log_in(connection.id(), shown, connection.address()));
  if (services_.forwarder.defers(connection, services_.callers.of(connection.id()))) {
    services_.callers.on_closed(connection.id());  // It logs in again when it is greeted again.
    return answer;
  }
  answer.set_payload_bytes_max(payload_bytes_max_);
  services_.forwarder.complete(connection, answer);
  return answer;
}

void Dispatcher::close_clients(const Status& reason) {
  server_.for_each([&](ServerConnection& connection) {
    if (connection.role() == v1::ROLE_CLIENT &&
        services_.forwarder.tunnel_of(connection.id()) == nullptr)
      server_.close(connection.id(), reason);
  });
}

Status Dispatcher::on_frame(ServerConnection& connection, const Frame& frame) {
  if (connection.role() == v1::ROLE_COPY)
    return services_.shard_copies.on_frame(connection.id(), connection.hello(), frame);
  if (connection.role() == v1::ROLE_MANAGER) return on_peer_frame(connection, frame);
  if (Tunnel* tunnel = services_.forwarder.tunnel_of(connection.id())) {
    tunnel->send(frame);
    return {};
  }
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
      return serve<v1::Produced>(id, frame, produce_, [&](auto reply) {
        return services_.links.on_produce(produce_, frame.payload, reply);
      });
    case v1::PRODUCER_RESOLVED:
      return on_producer_resolved(id, frame);
    case v1::OPERATIONS:
      return serve<v1::OperationsDone>(id, frame, operations_, [&](auto reply) {
        return services_.sessions.on_operations(operations_, frame.payload, reply);
      });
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
      return on_query(id, frame);
    case v1::FOLLOW:
      return on_follow(id, frame);
    case v1::TOPIC_REQUEST:
      return on_topic_request(id, frame);
    case v1::BACKUP_REQUEST:
      return serve(id, frame, services_.backups, &BackupService::on_request);
    default:
      connection.refuse_type(frame);
      return {};
  }
}

Status Dispatcher::on_peer_frame(ServerConnection& connection, const Frame& frame) {
  switch (frame.type) {
    case v1::PEER_FETCH: {
      v1::PeerFetch fetch;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, fetch));
      return services_.peers.on_fetch(fetch, {server_, connection.id(), frame.request_id});
    }
    case v1::TOPIC_REQUEST: {
      v1::TopicRequest request;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, request));
      services_.topics.on_forwarded(std::move(request), frame.payload,
                                    {server_, connection.id(), frame.request_id});
      return {};
    }
    case v1::BACKUP_REQUEST: {
      v1::BackupRequest request;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, request));
      return services_.backups.on_forwarded(request, {server_, connection.id(), frame.request_id});
    }
    case v1::PEER_SEARCH: {
      v1::PeerSearch search;
      BATON_RETURN_IF_ERROR(parse_metadata(frame.metadata, search));
      return services_.searcher.on_search(search, {server_, connection.id(), frame.request_id});
    }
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

Status Dispatcher::on_query(ConnectionId id, const Frame& frame) {
  v1::Query query;
  return serve<v1::Answer>(id, frame, query, [&](auto reply) {
    if (query.has_status_show()) return services_.statuses.on_query(reply);
    if (query.has_exchange_list() || query.has_exchange_change() || query.has_exchange_import())
      return services_.exchanges.on_query(query, reply);
    return UserService::serves(query) ? services_.users.on_query(query, reply)
                                      : services_.queries.on_query(query, reply);
  });
}

Status Dispatcher::on_follow(ConnectionId id, const Frame& frame) {
  if (frame.metadata.size() > kFollowBytesMax)
    return Status(ErrorCode::kInvalidArgument, "a FOLLOW may have at most 2,048 bytes");
  v1::Follow follow;
  return serve<v1::Events>(id, frame, follow, [&](auto reply) {
    follow.set_user(services_.callers.of(id).user);
    return services_.events.on_follow(follow, reply);
  });
}

Status Dispatcher::on_topic_request(ConnectionId id, const Frame& frame) {
  v1::TopicRequest request;
  return serve<v1::TopicAnswer>(id, frame, request, [&](auto reply) {
    for (const Permit& permit : permits_on_queue(request)) {
      const Status allowed = services_.gate.check(services_.callers.of(id), permit);
      if (!allowed.ok()) return reply.fail(allowed), Status();
    }
    services_.topics.on_request(std::move(request), frame.payload, reply);
    return Status();
  });
}

Status Dispatcher::on_producer_resolved(ConnectionId id, const Frame& frame) {
  v1::ProducerResolved resolved;
  return serve<v1::Error>(id, frame, resolved, [&](auto) {
    const ProducerId producer(from_wire(resolved.producer()));
    if (!producer) return Status();
    services_.produce.resolve(id, producer, ProducerSeq(resolved.resolved_below()));
    services_.duties.report_resolved(resolved);
    return Status();
  });
}

void Dispatcher::on_drained(ServerConnection& connection) {
  if (connection.role() != v1::ROLE_CLIENT) return;
  if (Tunnel* tunnel = services_.forwarder.tunnel_of(connection.id()))
    return tunnel->on_client_drained();
  services_.courier.go_on(connection.id());
  services_.events.on_drained(connection.id());
}

void Dispatcher::on_closed(ServerConnection& connection, const Status&) {
  if (connection.role() == v1::ROLE_COPY)
    return services_.shard_copies.on_closed(connection.id(), connection.hello());
  if (connection.role() != v1::ROLE_CLIENT) return services_.peers.on_closed(connection.id());
  serve_held(connection);  // A consumer that leaves need not wait for the answer.
  services_.callers.on_closed(connection.id());
  services_.forwarder.on_closed(connection.id());
  services_.links.on_closed(connection.id());
  services_.produce.on_closed(connection.id());
  services_.sessions.on_closed(connection.id());
  services_.events.on_closed(connection.id());
  services_.courier.go_on(connection.id());
}

}  // namespace baton::manager
