// SearchService serves the lists of tasks that have conditions on payloads.
// It keeps nothing between two pages, so a client stops a search by asking for no further one.
#pragma once

#include <cstddef>
#include <memory>
#include <vector>

#include "proto/broker.pb.h"

#include "manager/service/center/center_duties.h"
#include "manager/service/center/center_link.h"
#include "manager/service/members.h"
#include "manager/service/search/search_router.h"
#include "manager/service/search/shard_searcher.h"
#include "manager/service/service_context.h"
#include "manager/service/shard_logs.h"

namespace baton::manager {

class SearchPage;

class SearchService {
 public:
  static constexpr std::size_t kPagesMax = 16;  // at a time

  // The referenced objects must outlive this one.
  SearchService(ServiceContext& context, Transport& transport, const ShardLogs& logs,
                CenterLink& link, const Members& members, CenterDuties& duties,
                ShardSearcher& searcher)
      : context_(context),
        link_(link),
        members_(members),
        duties_(duties),
        router_(context, transport, logs, members, searcher) {}

  // Gives `done` what the center would answer to a list, perhaps inside this call. Fails with
  // retry_later beyond kPagesMax. REQUIRES: the list's limit and other filters are valid.
  void list(const v1::TaskList& list, const Caller& caller, Duration timeout,
            CenterLink::AnswerDone done);

  [[nodiscard]] PeerChannels& channels() { return router_.channels(); }

 private:
  [[nodiscard]] Status admit(const v1::TaskList& list);

  ServiceContext& context_;
  CenterLink& link_;
  const Members& members_;
  CenterDuties& duties_;
  SearchRouter router_;
  std::vector<std::weak_ptr<SearchPage>> pages_;  // Each is owned by what it waits for.
};

}  // namespace baton::manager
