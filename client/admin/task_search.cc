#include "client/admin/task_search.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace baton::client {
namespace {

class TaskSearcher : public std::enable_shared_from_this<TaskSearcher> {
 public:
  TaskSearcher(const Loop& loop, TaskSearch search, std::string cursor)
      : loop_(loop), search_(std::move(search)), cursor_(std::move(cursor)) {}

  void read(Duration timeout) {
    search_.read(asked_, cursor_, timeout,
                 std::bind_front(&TaskSearcher::on_page, shared_from_this()));
  }

 private:
  static constexpr std::uint32_t kPageTasksMax = 1000;

  void on_page(Result<TaskPage> result) {
    if (!result.ok()) return on_error(result.status());
    TaskPage page = std::move(result).value();
    TaskPage found{{}, std::move(page.next), page.index, std::move(page.search)};
    for (std::uint32_t i = 0; i < page.tasks.size(); ++i) {
      if (!search_.keeps(page.tasks[i])) continue;
      // Only the center can make a cursor, so ask it for a page that ends before the surplus.
      if (found.tasks.size() == search_.limit && asked_ > search_.limit && i < asked_)
        return read_on(i);
      found.tasks.push_back(std::move(page.tasks[i]));
    }
    // A search of the payloads shows its progress with each page.
    if (!found.tasks.empty() || found.search || found.next.empty() || found.next == cursor_)
      return search_.done(std::move(found));
    cursor_ = std::move(found.next);
    index_ = found.index;
    has_moved_ = true;
    // If the filter rejects whole pages, larger ones save round trips.
    read_on(page.tasks.empty() ? asked_ : std::min(asked_ * 4, kPageTasksMax));
  }

  void read_on(std::uint32_t count) {
    asked_ = count;
    const Duration left = search_.timeout - (loop_.now() - began_);
    left > Duration(0) ? read(left) : give_up();
  }

  void on_error(const Status& status) {
    const bool is_of_search = status.code() == ErrorCode::kDeadlineExceeded ||
                              (status.code() == ErrorCode::kTooLarge && asked_ > search_.limit);
    has_moved_&& is_of_search ? give_up() : search_.done(status);
  }

  void give_up() { search_.done(TaskPage{.tasks = {}, .next = cursor_, .index = index_}); }

  const Loop& loop_;
  const TaskSearch search_;
  const MonoTime began_ = loop_.now();
  std::string cursor_;
  std::uint32_t asked_ = search_.limit;
  std::uint64_t index_ = 0;  // of the page that gave the cursor
  bool has_moved_ = false;
};

}  // namespace

void search_tasks(const Loop& loop, TaskSearch search, std::string cursor) {
  const Duration timeout = search.timeout;
  std::make_shared<TaskSearcher>(loop, std::move(search), std::move(cursor))->read(timeout);
}

}  // namespace baton::client
