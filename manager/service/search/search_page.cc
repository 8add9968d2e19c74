#include "manager/service/search/search_page.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text/plain_text.h"
#include "common/base/wire/wire_status.h"

namespace baton::manager {
namespace {

using Next = ShardPosition::Next;

constexpr Duration kSearchPageLength = std::chrono::milliseconds(500);
// These two bound the memory of a page: only the newest shards are searched ahead.
constexpr std::size_t kLanesBusyMax = 8;
constexpr std::size_t kHitsWaitingMax = 1000;
// It fits in any frame. The rest of that is for the cursor.
constexpr std::size_t kSearchPageBytesMax = frame_bytes_max_of(0) - (3 * kFrameMetadataBytesMax);
constexpr std::size_t kManagerNameRoom = 256;  // Each task gets that name later.
constexpr Duration kReportWaitMax = std::chrono::seconds(1);
constexpr Duration kReportLook = std::chrono::milliseconds(10);
constexpr Duration kBusyHolderPause = std::chrono::milliseconds(50);

TaskId task_below(const ShardPosition& at) { return {at.shard, Offset(at.before.value() - 1)}; }

// Moves to where a page of the ledger, with a limit of 1, says that the shard's candidates go on. Its
// cursor has the next task of each shard that has one, joined by "-".
void move_to_candidate(ShardPosition& at, const v1::TaskPage& page) {
  at.before = Offset(1);
  at.next = Next::kUnknown;
  for (std::string_view rest = page.next(); !rest.empty();) {
    const TaskId task(parse_integer<std::uint64_t>(take_until(rest, '-')).value_or(0));
    if (task.shard() == at.shard) at.before = task.offset().next();
  }
  if (page.task().empty() || TaskId(page.task(0).task()).shard() != at.shard) return;
  at.before = TaskId(page.task(0).task()).offset().next();
  at.newest = WallTime{page.task(0).created_wall_ms()};
  at.next = Next::kCandidate;
}

void give_up_shard(ShardPosition& at) {
  at.before = Offset(1);
  at.partial = true;
}

// The payloads of other queues are never looked at, so nothing in an answer depends on their content.
void name_queues(const std::string& queue, const Caller& caller, v1::PeerSearch& step) {
  if (!queue.empty()) {
    if (caller.sees(queue)) step.add_queue(queue);
    return;
  }
  if (caller.sees_all()) return step.add_queue_prefix("");
  for (const QueueRights& pattern : caller.rights->patterns()) {
    if ((pattern.rights & right::kLook) == 0) continue;
    pattern.is_prefix ? step.add_queue_prefix(pattern.name) : step.add_queue(pattern.name);
  }
}

}  // namespace

SearchPage::SearchPage(ServiceContext& context, CenterLink& link, SearchRouter& router,
                       v1::TaskList list, const Caller& caller, Duration timeout,
                       CenterLink::AnswerDone done)
    : context_(context),
      link_(link),
      router_(router),
      filter_(std::move(list)),
      user_(caller.user),
      limit_(filter_.limit()),
      timeout_(timeout),
      done_(std::move(done)) {
  step_.mutable_where()->Swap(filter_.mutable_where());
  step_.set_type(filter_.type());
  name_queues(filter_.queue(), caller, step_);
  filter_.set_newest_first(true);
  filter_.set_limit(1);
}

void SearchPage::start() {
  ends_at_ = context_.loop.now() + std::min(kSearchPageLength, timeout_ / 2);
  if (filter_.cursor().empty()) {
    for (const ShardId shard : router_.shards()) lanes_.push_back({{shard}});
    finds_ends_ = true;
    for (Lane& lane : lanes_) find_end(lane);
    return go_on();
  }
  Result<SearchCursor> cursor = SearchCursor::parse(filter_.cursor());
  if (!cursor.ok()) return fail(cursor.status());
  cursor_ = std::move(cursor).value();
  filter_.clear_cursor();
  for (const ShardPosition& at : cursor_.shards) lanes_.push_back({at});
  go_on();
}

// ---- the first page -----------------------------------------------------------------------------

void SearchPage::find_end(Lane& lane) {
  occupy(lane);
  v1::PeerSearch request;
  request.set_shard(lane.at.shard.value());
  router_.ask(request, 0, [this, self = shared_from_this(), &lane](const auto& end, auto holder) {
    if (!end.ok()) {
      give_up_shard(lane.at);
      return release(lane);
    }
    lane.at.before = Offset(end.value().before());
    lane.at.left = end.value().left();
    lane.at.holder = holder;
    cursor_.total += lane.at.left;
    if (lane.at.left == 0) lane.at.before = Offset(1);
    lane.at.is_done() ? release(lane) : await_ledger(lane, context_.loop.now() + kReportWaitMax);
  });
}

// A producer may hear of a task before the ledger does.
void SearchPage::await_ledger(Lane& lane, MonoTime until) {
  v1::ChannelQuery query;
  query.mutable_query()->mutable_task_show()->set_task(task_below(lane.at).value());
  query.mutable_query()->set_timeout_ms(static_cast<std::uint32_t>(kReportWaitMax / Millis(1)));
  const auto self = shared_from_this();
  link_.query(
      query, timeout_, [this, self, &lane, until](const Status& status, const auto& answer) {
        if (!status.ok()) return fail(status);
        if (answer.code() != v1::UNAVAILABLE && answer.answer().code() != v1::UNAVAILABLE)
          return release(lane);
        lane.at.partial = context_.loop.now() >= until;
        if (lane.at.partial) return release(lane);
        context_.call_after(kReportLook, [this, self, &lane, until] { await_ledger(lane, until); });
      });
}

void SearchPage::find_first_candidates() {
  ask_ledger(filter_, [this](const v1::TaskPage& page) {
    for (Lane& lane : lanes_) {
      if (!lane.at.is_done()) move_to_candidate(lane.at, page);
    }
    go_on();
  });
}

// ---- merging ------------------------------------------------------------------------------------

void SearchPage::go_on() {
  if (!done_ || (finds_ends_ && busy_ > 0)) return;
  if (std::exchange(finds_ends_, false)) return find_first_candidates();
  list_hits();
  if (!is_full_ && context_.loop.now() < ends_at_) {
    const std::vector<Lane*> lanes = lanes_newest_first();
    std::size_t waiting = 0;
    for (const Lane& lane : lanes_) waiting += lane.hits.size();
    for (Lane* lane : lanes) {
      const bool may_wait = lane->at.next == Next::kHit || waiting >= kHitsWaitingMax;
      if (lane->busy || !lane->hits.empty() || (may_wait && lane != lanes.front())) continue;
      if (busy_ == kLanesBusyMax) break;
      occupy(*lane);
      lane->at.next == Next::kUnknown ? find_candidate(*lane) : search(*lane);
    }
  }
  if (busy_ == 0) finish();
}

std::vector<SearchPage::Lane*> SearchPage::lanes_newest_first() {
  std::vector<Lane*> lanes;
  for (Lane& lane : lanes_) {
    if (!lane.at.is_done()) lanes.push_back(&lane);
  }
  std::ranges::sort(lanes, std::greater(), [](const Lane* lane) { return lane->at.rank(); });
  return lanes;
}

void SearchPage::list_hits() {
  v1::TaskPage& page = *answer_.mutable_answer()->mutable_tasks();
  while (!is_full_ && !lanes_.empty()) {
    Lane& newest = *std::ranges::max_element(
        lanes_, {}, [](const Lane& lane) { return std::pair(!lane.at.is_done(), lane.at.rank()); });
    if (newest.hits.empty()) return;
    bytes_ += newest.hits.front().task.ByteSizeLong() + kManagerNameRoom;
    *page.add_task() = std::move(newest.hits.front().task);
    newest.hits.pop_front();
    ++cursor_.searched;
    move_to_hit(newest);
    is_full_ = std::cmp_equal(page.task_size(), limit_) || bytes_ >= kSearchPageBytesMax;
  }
}

// Moves to the first of the lane's hits, or to the end of its step. What lies on the way is counted
// only now, because the next page reads the rest again.
void SearchPage::move_to_hit(Lane& lane) {
  if (lane.hits.empty()) {
    cursor_.searched += lane.searched_then;
    lane.at.before = lane.then;
    lane.at.next = Next::kUnknown;
  } else {
    const Hit& hit = lane.hits.front();
    cursor_.searched += hit.searched;
    lane.at.before = TaskId(hit.task.task()).offset().next();
    lane.at.newest = WallTime{hit.task.created_wall_ms()};
    lane.at.next = Next::kHit;
  }
  lane.at.left =
      std::min(lane.at.left, lane.left_then + lane.at.before.value() - lane.then.value());
}

// ---- one shard ----------------------------------------------------------------------------------

void SearchPage::find_candidate(Lane& lane) {
  v1::TaskList list = filter_;
  list.set_cursor(to_string(task_below(lane.at)));
  ask_ledger(list, [this, &lane](const v1::TaskPage& page) {
    move_to_candidate(lane.at, page);
    lane.at.left = std::min(lane.at.left, lane.at.before.value() - 1);
    release(lane);
  });
}

void SearchPage::search(Lane& lane) {
  // If one step was not enough, the ledger may be turning many hits down.
  lane.hits_max = std::min(std::max(limit_, 2 * lane.hits_max), ShardSearcher::kHitsMax);
  v1::PeerSearch request = step_;
  request.set_shard(lane.at.shard.value());
  request.set_before(lane.at.before.value());
  request.set_hits_max(lane.hits_max);
  const auto self = shared_from_this();
  router_.ask(request, lane.at.holder, [this, self, &lane](const auto& found, auto holder) {
    lane.at.holder = holder;
    if (found.ok()) return check_hits(lane, found.value());
    if (found.status().code() == ErrorCode::kRetryLater) {
      context_.call_after(kBusyHolderPause, [this, self, &lane] { release(lane); });
      return;
    }
    give_up_shard(lane.at);
    release(lane);
  });
}

void SearchPage::check_hits(Lane& lane, const v1::PeerSearched& found) {
  if (found.hit().empty()) return take_step(lane, found, {});
  v1::TaskList list = filter_;
  list.set_limit(ShardSearcher::kHitsMax);
  for (const v1::SearchHit& hit : found.hit())
    list.add_task(TaskId(lane.at.shard, Offset(hit.offset())).value());
  ask_ledger(list,
             [this, &lane, found](const v1::TaskPage& page) { take_step(lane, found, page); });
}

void SearchPage::take_step(Lane& lane, const v1::PeerSearched& found, const v1::TaskPage& listed) {
  std::uint64_t counted = 0;
  auto task = listed.task().begin();
  for (const v1::SearchHit& hit : found.hit()) {
    if (task == listed.task().end() || TaskId(task->task()).offset() != Offset(hit.offset()))
      continue;
    const v1::TaskInfo& info = *task++;
    if (!info.payload_kept()) continue;  // The payload is deleted, and only waits to be collected.
    lane.hits.push_back({info, hit.searched() - counted});
    counted = hit.searched() + 1;
  }
  lane.then = Offset(found.before());
  lane.left_then = found.left();
  lane.searched_then = found.searched() - counted;
  lane.at.partial |= found.damaged();
  if (found.searched() > 0) note_oldest(lane.at.newest.ms);
  note_oldest(found.oldest_wall_ms());
  move_to_hit(lane);
  if (found.searched() == 0 || found.oldest_wall_ms() != 0) return end_step(lane);
  v1::TaskList oldest;  // Only the ledger knows when a survivor was stored.
  oldest.set_limit(1);
  oldest.add_task(TaskId(lane.at.shard, Offset(found.oldest())).value());
  ask_ledger(oldest, [this, &lane](const v1::TaskPage& page) {
    if (!page.task().empty()) note_oldest(page.task(0).created_wall_ms());
    end_step(lane);
  });
}

// The next candidate is looked up even if the page's time is over, since the progress tells its time.
void SearchPage::end_step(Lane& lane) {
  lane.at.is_done() || lane.at.next != Next::kUnknown ? release(lane) : find_candidate(lane);
}

void SearchPage::note_oldest(std::int64_t wall_ms) {
  if (wall_ms <= 0 || wall_ms == ShardPosition::kUnknown.ms) return;
  if (cursor_.oldest.ms == 0 || wall_ms < cursor_.oldest.ms) cursor_.oldest.ms = wall_ms;
}

void SearchPage::occupy(Lane& lane) {
  lane.busy = true;
  ++busy_;
}

void SearchPage::release(Lane& lane) {
  lane.busy = false;
  --busy_;
  go_on();
}

void SearchPage::ask_ledger(const v1::TaskList& list, LedgerDone done) {
  if (!done_) return;
  v1::ChannelQuery query;
  query.set_user(user_);
  *query.mutable_query()->mutable_task_list() = list;
  link_.query(query, timeout_,
              [this, self = shared_from_this(), done = std::move(done)](
                  Status status, const v1::ChannelAnswer& answer) {
                if (status.ok()) status = status_from_wire(answer);
                if (status.ok()) status = status_from_wire(answer.answer());
                if (!status.ok()) return fail(status);
                answer_.set_index(answer.index());
                done(answer.answer().tasks());
              });
}

void SearchPage::finish() {
  cursor_.shards.clear();
  for (const Lane& lane : lanes_) cursor_.shards.push_back(lane.at);
  v1::TaskPage& page = *answer_.mutable_answer()->mutable_tasks();
  page.set_next(cursor_.text());
  *page.mutable_search() = cursor_.progress(WallTime{filter_.created_after_wall_ms()});
  std::exchange(done_, nullptr)({}, answer_);
}

void SearchPage::fail(const Status& status) {
  if (done_) std::exchange(done_, nullptr)(status, {});
}

}  // namespace baton::manager
