// Dispatcher: the one place where frames from a manager's port become typed requests.
//
// It owns the Server, parses each frame, and holds a client to its rights (common/access/permits.h), and
// calls the responsible service with the message and a Reply (common/net/reply.h).
// It also tells the services when a connection drains or closes.
#pragma once

#include <functional>

#include "proto/broker.pb.h"

#include "common/net/server.h"
#include "manager/service/held_requests.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class ActService;
class BackupService;
class Callers;
class CenterDuties;
class Copies;
class Courier;
class EventRelay;
class ExchangeService;
class Forwarder;
class LinkChecks;
class PeerService;
class ProduceService;
class QueryService;
class SessionService;
class ShardSearcher;
class StatusService;
class TopicService;
class UserService;

class Dispatcher final : private ServerHandler {
 public:
  // The services are not used before the server listens, so they may be constructed later.
  struct Services {
    Gate& gate;
    Callers& callers;
    Forwarder& forwarder;
    LinkChecks& links;
    UserService& users;
    ExchangeService& exchanges;
    ProduceService& produce;
    SessionService& sessions;
    Courier& courier;
    ActService& acts;
    QueryService& queries;
    EventRelay& events;
    PeerService& peers;
    CenterDuties& duties;
    Copies& shard_copies;
    TopicService& topics;
    BackupService& backups;
    StatusService& statuses;
    ShardSearcher& searcher;
    std::function<Result<v1::HelloOk>(const v1::Hello&)> greet;
    std::function<bool()> awaits_leader;  // See HeldRequests.
  };

  Dispatcher(ServiceContext& context, ServerOptions options, Services services);

  [[nodiscard]] Server& server() { return server_; }
  [[nodiscard]] const Server& server() const { return server_; }
  // Leaves out those that are forwarded to another manager.
  void close_clients(const Status& reason);
  // Serves the requests that were held, unless there is still a leader to wait for.
  void release_held();

 private:
  Result<v1::HelloOk> on_hello(ServerConnection& connection, const v1::Hello& hello) override;
  Status on_frame(ServerConnection& connection, const Frame& frame) override;
  void on_drained(ServerConnection& connection) override;
  void on_closed(ServerConnection& connection, const Status& reason) override;

  Status on_client_frame(ServerConnection& connection, const Frame& frame);
  void serve_held();
  void serve_held(ServerConnection& connection);
  Status on_peer_frame(ServerConnection& connection, const Frame& frame);
  // Parses a client's frame into `message`, and returns `handle(reply)` if the caller may ask that.
  template <typename Answer, typename Message, typename Handle>
  Status serve(ConnectionId id, const Frame& frame, Message& message, Handle handle);
  // The same for a method of a service.
  template <typename Service, typename Message, typename Answer>
  Status serve(ConnectionId id, const Frame& frame, Service& service,
               Status (Service::*method)(const Message&, Reply<Answer>));
  Status on_query(ConnectionId id, const Frame& frame);
  Status on_follow(ConnectionId id, const Frame& frame);
  Status on_topic_request(ConnectionId id, const Frame& frame);
  Status on_producer_resolved(ConnectionId id, const Frame& frame);

  const Services services_;
  const std::size_t payload_bytes_max_;
  // The two most frequent requests are reused to avoid allocations.
  v1::Produce produce_;
  v1::Operations operations_;
  HeldRequests held_;
  Server server_;
};

}  // namespace baton::manager
