// DetailLookup: asks the cluster for what events do not carry: results, the profiles of agents, and
// the names of tasks whose creation it has not seen. An older center also needs a query for each
// reason. Runs on the loop.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "client/admin.h"
#include "programs/baton/archive/batch.h"

namespace baton::archive {

class DetailLookup {
 public:
  using Done = std::function<void(Result<std::vector<DetailedEvent>>)>;

  DetailLookup(client::Admin& admin, Duration timeout) : admin_(admin), timeout_(timeout) {}

  // Takes events from the front of `page`: all, or fewer if their results are large. Calls `done`
  // once no query is open, possibly at once. A detail that is gone for good is not an error.
  // REQUIRES: the previous call is done.
  void take(Page& page, Done done);

 private:
  void advance();
  void ask(DetailedEvent& event);
  void ask_older_center(DetailedEvent& event);
  void ask_result(DetailedEvent& event);
  void ask_history(DetailedEvent& event, const std::string& cursor);
  [[nodiscard]] bool lacks_name(const DetailedEvent& event) const;
  void ask_name_if_kept(DetailedEvent& event);
  void ask_name(DetailedEvent& event);
  void ask_profile(DetailedEvent& event);
  // Counts an open query. `use` gets its value, not_found or data_loss; other errors fail the lookup.
  template <class T, class Use>
  client::Admin::Callback<T> answer(Use use);

  client::Admin& admin_;
  const Duration timeout_;
  Page* page_ = nullptr;
  Done done_;
  std::vector<DetailedEvent> taken_;       // Never reallocated while queries refer to it.
  std::map<std::string, bool> keeps_all_;  // By queue.
  // The feed has told the name of every task of the shard from this one on.
  std::map<ShardId, TaskId> named_from_;
  std::size_t open_ = 0;
  std::size_t open_max_ = 0;
  std::size_t result_bytes_ = 0;
  Status failure_;
};

}  // namespace baton::archive
