// SearchRouter has each step of a search done by exactly one manager: the one that serves the shard,
// or else another that has a copy and is not behind.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "proto/peer.pb.h"

#include "manager/service/members.h"
#include "manager/service/peers/peer_channels.h"
#include "manager/service/search/shard_searcher.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class SearchRouter {
 public:
  // The referenced objects must outlive this one.
  SearchRouter(ServiceContext& context, Transport& transport, const ShardLogs& logs,
               const Members& members, ShardSearcher& searcher)
      : context_(context),
        logs_(logs),
        members_(members),
        searcher_(searcher),
        channels_(context, transport, logs, members, "searches") {}

  // Returns the shards of tasks that may have payloads, in order.
  [[nodiscard]] std::vector<ShardId> shards() const;

  // Tries the shard's holders in turn, beginning with the one of this number. `done` gets the number
  // of the one that has answered, so that the next step need not wait for the others again.
  // Fails with retry_later if that one is busy, and with unavailable if none could be asked.
  using Done = std::function<void(const Result<v1::PeerSearched>&, std::uint32_t holder)>;
  void ask(const v1::PeerSearch& request, std::uint32_t holder, Done done);

  [[nodiscard]] PeerChannels& channels() { return channels_; }

 private:
  struct Errand;
  using ErrandPtr = std::shared_ptr<Errand>;

  [[nodiscard]] std::vector<std::string> holders_of(ShardId shard) const;
  [[nodiscard]] bool is_up(const std::string& name) const;
  void ask_holder(const ErrandPtr& errand);
  void ask_peer(const ErrandPtr& errand);
  void on_answer(const ErrandPtr& errand, const Result<v1::PeerSearched>& found);

  ServiceContext& context_;
  const ShardLogs& logs_;
  const Members& members_;
  ShardSearcher& searcher_;
  PeerChannels channels_;
};

}  // namespace baton::manager
