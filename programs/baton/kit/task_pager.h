// TaskPager: reads the tasks of a listing page by page for a subclass that prints them, and finishes
// the query. If the listing searches payloads, it also says on stderr how far the search has come.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "programs/baton/kit/query.h"
#include "programs/baton/kit/task_ids.h"

namespace baton::commands {

class TaskPager {
 public:
  TaskPager(Query& query, TaskListing listing, std::uint64_t tasks_max = UINT64_MAX);
  virtual ~TaskPager() = default;

  // Fails with not_found if the queue does not exist. A search that is partial exits with 8.
  void start();

 protected:
  // Takes a page that is not empty, and calls `go_on` when it is ready for the next.
  virtual void add(const std::vector<client::TaskInfo>& tasks, Closure go_on) = 0;
  // Prints what is left, and calls `done` with true if rows were left out. If a search is interrupted,
  // this can come before `go_on` was called.
  virtual void finish_rows(bool more_tasks, const std::function<void(bool more)>& done) = 0;

  [[nodiscard]] Query& query() const { return query_; }
  [[nodiscard]] const TaskListing& listing() const { return listing_; }

 private:
  void next_page(const std::string& cursor);
  void on_page(const std::string& cursor, const Result<client::TaskPage>& page);
  void on_added(const std::string& next);
  void on_error(const Status& status);
  void end(bool more_tasks, int code);
  void draw_progress(bool shown);
  [[nodiscard]] std::string progress_text() const;
  void say_how_search_ended(bool is_over);

  Query& query_;
  const TaskListing listing_;
  const std::uint64_t tasks_max_;
  std::uint32_t page_tasks_ = 1000;
  std::uint64_t listed_ = 0;
  std::optional<client::SearchProgress> search_;  // Set from the first page of a search.
  bool is_drawn_ = false;
  bool has_ended_ = false;
};

}  // namespace baton::commands
