#include "programs/baton/kit/task_pager.h"

#include <algorithm>
#include <utility>

#include "common/base/messages.h"
#include "common/base/text/time_text.h"
#include "programs/baton/kit/short_text.h"

namespace baton::commands {

TaskPager::TaskPager(Query& query, TaskListing listing, std::uint64_t tasks_max)
    : query_(query), listing_(std::move(listing)), tasks_max_(tasks_max) {}

void TaskPager::start() {
  if (listing_.searches()) query_.on_interrupt([this](int signal) { end(false, 128 + signal); });
  next_page("");
}

void TaskPager::next_page(const std::string& cursor) {
  const auto limit =
      static_cast<std::uint32_t>(std::min<std::uint64_t>(tasks_max_ - listed_, page_tasks_));
  query_.admin().list_tasks(
      listing_.queue, listing_.state, listing_.filter, limit, cursor,
      listing_.page_timeout(query_.timeout()),
      [this, cursor](const Result<client::TaskPage>& page) { on_page(cursor, page); });
}

void TaskPager::on_page(const std::string& cursor, const Result<client::TaskPage>& page) {
  if (has_ended_) return;
  // Long reasons can make a page too large; retry with fewer tasks.
  if (page.status().code() == ErrorCode::kTooLarge && page_tasks_ > 1) {
    page_tasks_ = std::max(1U, page_tasks_ / 4);
    return next_page(cursor);
  }
  if (!page.ok()) return on_error(page.status());
  search_ = page.value().search;
  listed_ += page.value().tasks.size();
  if (page.value().tasks.empty()) return on_added(page.value().next);
  draw_progress(false);
  add(page.value().tasks, [this, next = page.value().next] { on_added(next); });
}

void TaskPager::on_added(const std::string& next) {
  if (has_ended_) return;
  // A search that finds nothing further writes nothing, and would not notice that its reader is gone.
  const bool more = !next.empty() && query_.out().ok();
  if (more && listed_ < tasks_max_ && !(search_ && stdout_is_closed())) {
    draw_progress(true);
    return next_page(next);
  }
  if (listed_ > 0 || listing_.queue.empty()) return end(more, 0);
  query_.admin().show_queue(listing_.queue, query_.timeout(),
                            [this](const Result<client::QueueDetail>& queue) {
                              if (queue.ok()) return end(false, 0);
                              draw_progress(false);
                              query_.fail(queue.status());
                            });
}

void TaskPager::on_error(const Status& status) {
  if (!search_) return query_.fail(status);
  draw_progress(false);
  query_.complain(status);
  end(false, kPartlyDone);
}

void TaskPager::end(bool more_tasks, int code) {
  if (std::exchange(has_ended_, true)) return query_.finish(code);
  draw_progress(false);
  finish_rows(more_tasks, [=, this](bool more) {
    if (more) print_message("there are more: --limit N or --all shows them");
    if (listing_.searches()) say_how_search_ended(code == 0 && !more_tasks);
    const bool is_partial = search_ && !search_->unreachable_shards.empty();
    query_.finish(code == 0 && is_partial ? kPartlyDone : code);
  });
}

void TaskPager::draw_progress(bool shown) {
  const bool draws = shown && search_ && stderr_is_terminal();
  // A line that wraps cannot be replaced.
  if (draws) draw_line(fitted(std::to_string(search_->percent) + "%: " + progress_text(), 79));
  if (std::exchange(is_drawn_, draws) && !draws) draw_line("");
}

std::string TaskPager::progress_text() const {
  const client::SearchProgress search = search_.value_or(client::SearchProgress());
  return "searched " + counted(search.searched, "payload") +
         (search.back_to.ms == 0 ? "" : " back to " + rfc3339(search.back_to.ms)) + ", found " +
         std::to_string(listed_);
}

void TaskPager::say_how_search_ended(bool is_over) {
  const client::SearchProgress search = search_.value_or(client::SearchProgress());
  print_message((is_over ? "" : "stopped at " + std::to_string(search.percent) + "%: ") +
                progress_text());
  print_message_lines(partial_warning(search));
  if (is_over && listed_ == 0 && listing_.state != client::TaskState::kDead) {
    print_message(
        "  a finished task is found only while its payload is kept: see "
        "keep and keep_payload_bytes in `baton queue show`");
  }
}

}  // namespace baton::commands
