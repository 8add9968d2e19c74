#include "programs/baton/push/task_age.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "common/base/status.h"

namespace baton::push {
namespace {

constexpr std::uint32_t kEventsPerPage = 1000;
constexpr int kPagesMax = 8;

struct Search {
  TaskId task;
  WallTime now;
  WallTime created;
  AgeCallback done;
  std::optional<WallTime> due = {};
  int pages = 0;

  [[nodiscard]] std::chrono::seconds age() const {
    return std::chrono::seconds((now.ms - due.value_or(created).ms) / 1000);
  }

  void note(const client::HistoryEvent& event) {
    if (event.cause == "redriven") due.reset();
    if (!due && event.to == client::TaskState::kReady && event.time.ms != 0) due = event.time;
  }
};

void read_history(client::Admin& admin, Search search, std::string cursor) {
  const TaskId task = search.task;
  auto read = [&admin,
               search = std::move(search)](const Result<client::HistoryPage>& page) mutable {
    if (!page.ok()) return search.done(search.age());
    for (const client::HistoryEvent& event : page.value().events) search.note(event);
    if (page.value().next.empty() || ++search.pages == kPagesMax) return search.done(search.age());
    read_history(admin, std::move(search), page.value().next);
  };
  admin.task_history(task, kEventsPerPage, std::move(cursor), kLookupPatience, std::move(read));
}

}  // namespace

void find_age(client::Admin& admin, TaskId task, WallTime now, AgeCallback done) {
  admin.task(task, kLookupPatience,
             [&admin, task, now, done = std::move(done)](const Result<client::TaskInfo>& info) {
               Search search{task, now, info.ok() ? info.value().created : now, done};
               if (search.age() < kPostponedAgeMax) return done(search.age());
               read_history(admin, std::move(search), "");
             });
}

}  // namespace baton::push
