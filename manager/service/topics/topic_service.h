// TopicService: serves TOPIC_REQUEST, from clients and from other managers.
//
// It looks a topic up in this manager's catalog, and has the router bring the request to the leader.
// It writes changes to the catalog, and gathers descriptions from the leaders and the ledger.
#pragma once

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "common/net/reply.h"
#include "manager/service/access/catalog_copy.h"
#include "manager/service/topics/topic_router.h"

namespace baton::manager {

class TopicService {
 public:
  // The referenced objects must outlive this one.
  TopicService(ServiceContext& context, CenterLink& link, const CatalogCopy& catalog,
               const Members& members, HeldTopics& held, TopicRouter& router)
      : context_(context),
        link_(link),
        catalog_(catalog),
        members_(members),
        held_(held),
        router_(router) {}

  // The caller's rights are checked by now.
  void on_request(v1::TopicRequest request, std::string_view payload, Reply<v1::TopicAnswer> reply);
  void on_forwarded(v1::TopicRequest request, std::string_view payload,
                    Reply<v1::TopicAnswer> reply);
  // Describes a page of the topics that the caller may look at. It may call `done` inside the call.
  void list(const std::string& cursor, const Caller& caller, TopicDone done);
  // Refuses new requests of clients.
  void drain() { draining_ = true; }
  // Returns true if no client waits for the outcome of a publish.
  [[nodiscard]] bool idle() const { return open_bytes_.front() == 0; }

 private:
  struct Change {
    v1::TopicRequest request;
    std::string user;
    MonoTime deadline;
    TopicDone done;
    v1::TopicCursor start{};
    bool is_fresh = false;  // The center has answered since it came.
  };
  struct Description;

  [[nodiscard]] Status admit(const v1::TopicRequest& request, std::size_t bytes,
                             ConnectionId connection) const;
  TopicDone counted(const v1::TopicRequest& request, std::size_t bytes,
                    Reply<v1::TopicAnswer> reply);
  void route(const Topic& topic, TopicCall call, Duration patience, TopicDone done);
  void change(const std::shared_ptr<Change>& change);
  void refresh(const std::shared_ptr<Change>& change, Millis patience);
  void on_written(const std::shared_ptr<Change>& change, const Status& status,
                  const v1::ChannelAnswer& answer);
  void describe(const v1::TopicRequest& request, const Caller& caller, TopicDone done);
  void describe(const Topic& topic, const Caller& caller, const std::shared_ptr<Description>& all);
  // Asks the center for the state of the shards with higher ids than `after`.
  void describe_shards(const std::shared_ptr<Description>& all, std::uint32_t after);

  ServiceContext& context_;
  CenterLink& link_;
  const CatalogCopy& catalog_;
  const Members& members_;
  HeldTopics& held_;
  TopicRouter& router_;
  std::map<ConnectionId, std::size_t> open_;
  std::array<std::size_t, 3> open_bytes_{};  // of publishes, lists and the rest
  bool draining_ = false;
};

}  // namespace baton::manager
