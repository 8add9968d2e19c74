#include "tests/sim/cluster/ledger_contents.h"

#include <algorithm>
#include <functional>
#include <tuple>
#include <vector>

#include "center/core/ledger.h"
#include "center/core/snapshot/snapshot.h"
#include "center/core/snapshot/snapshot_fields.h"
#include "common/base/check.h"
#include "common/base/hashes/crc32c.h"

namespace baton::center {
namespace {

using sim::LedgerContents;
using Slot = std::uint32_t;

class Renamer {
 public:
  explicit Renamer(const Tables& tables) : t_(tables) {}

  LedgerContents read(const std::vector<std::string>& pages) {
    std::map<SnapshotSection, std::string> sections;
    for (const std::string& page : pages) {
      ByteReader in(page);
      in.bytes(6);
      const auto section = static_cast<SnapshotSection>(in.u16());
      in.bytes(8);
      sections[section] += in.bytes(in.u32());
    }
    for (const auto& [section, bytes] : sections) {
      section_ = section;
      SnapshotReader in(bytes, t_.counters.rules);
      while (!in.at_end() && read_item(in)) BATON_CHECK(in.ok());
      if (!in.at_end()) items().insert(bytes);
    }
    return std::move(contents_);
  }

 private:
  std::multiset<std::string>& items() { return contents_[static_cast<int>(section_)]; }

  template <class... Parts>
  static Slot name_of(const Parts&... parts) {
    std::string bytes;
    SnapshotWriter out(bytes, kFeatureLevelNewest);
    (out(parts), ...);
    return crc32c(bytes);
  }
  void row(Slot& slot) const { slot = slot == kNoSlot ? slot : name_of(t_.rows[slot].task); }
  void session(Slot& slot) const {
    slot = slot == kNoSlot ? slot : name_of(t_.sessions[slot].serial);
  }
  void options(Slot& slot) const {
    slot = slot == kNoSlot ? slot : name_of(t_.task_options[slot].task);
  }
  void fair_key(Slot& slot) const {
    slot = slot == kNoSlot ? slot : name_of(t_.fair_keys[slot].serial);
  }
  void order_key(Slot& slot) const {
    slot = slot == kNoSlot ? slot : name_of(t_.order_keys[slot].queue, t_.order_keys[slot].name);
  }

  // Reads an item of these parts, lets `rename` change them, and keeps it.
  template <class... Parts, class Rename>
  bool take(SnapshotReader& in, Rename rename) {
    std::tuple<Parts...> parts;
    std::string bytes;
    SnapshotWriter out(bytes, t_.counters.rules);
    std::apply([&](Parts&... each) { fields(in, each...), rename(each...), fields(out, each...); },
               parts);
    items().insert(std::move(bytes));
    return true;
  }

  // Returns false if the section has no slots.
  bool read_item(SnapshotReader& in) {
    using enum SnapshotSection;
    switch (section_) {
      case kCounters:
        return take<Counters>(in, [](Counters&) {}) &&
               take<Loose>(in, [this](Loose& l) { row(l.finished.first), row(l.finished.last); });
      case kTaskPages:
        return take<TaskPageItem, TaskPages::Page>(in, std::bind_front(&Renamer::task_page, this));
      case kTitleRuns:
        return take<TitleRunsItem>(in, [](TitleRunsItem& item) { item.titles.clear(); });
      case kTitles:
        return take<TitleTable::Item>(in, [](TitleTable::Item& title) { title.number = 0; });
      case kSingleTasks:
        return take<TaskId, TaskPages::Single>(in, [this](TaskId task, TaskPages::Single& single) {
          single.value = {};
          single.key = single.title = 0;
          single.extra = name_of_task(t_.members.shard(task.shard()).tasks, task.offset());
        });
      case kQueues:
        return take<Queue>(in, [this](Queue& q) {
          row(q.finished.first), row(q.finished.last), row(q.replaced.first), row(q.replaced.last);
        });
      case kRows:
        return take<Slot, TaskRow>(in, [this](Slot& slot, TaskRow& r) {
          row(slot), row(r.older), row(r.newer), row(r.newer_in_queue), session(r.session);
          options(r.options), order_key(r.order_key), fair_key(r.fair_key);
        });
      case kSessions:
        return take<SessionItem, Session>(in, [](SessionItem& item, Session&) { item.slot = 0; });
      case kLines:
        return take<Slot, Line>(in, [this](Slot& slot, Line& l) { slot = 0, session(l.session); });
      case kAgents:
        return take<Agent>(in, [this](Agent& agent) { session(agent.session); });
      case kTaskOptions:
        return take<Slot, OptionsRow>(in, [this](Slot& slot, OptionsRow& o) {
          slot = 0, order_key(o.order_key), fair_key(o.fair_key);
        });
      case kOrderKeys:
        return take<OrderItem>(in, [](OrderItem& item) { item.slot = 0; });
      case kFairKeys:
        return take<Slot, FairKey, std::vector<LaneItem>>(in,
                                                          [](Slot& slot, auto&...) { slot = 0; });
      case kJobs:
        return take<JobItem>(in, [this](JobItem& job) {
          if (job.kind == JobKind::kFreeKey || job.kind == JobKind::kSweep) order_key(job.subject);
        });
      default:
        return false;
    }
  }

  // The columns keep what finished tasks have left in them, so this lists the other tasks instead.
  void task_page(TaskPageItem& item, TaskPages::Page& page) {
    const TaskPages& tasks = std::ranges::find(t_.members.shards(), item.shard, &Shard::id)->tasks;
    page.uniform = {};
    item.has_values = false;
    item.values.clear();
    item.extras.clear();
    item.keys.clear();
    const Offset end(tasks.known_last(item.number));
    for (Offset at = tasks.next_live(Offset(tasks.known_first(item.number))); at < end;
         at = tasks.next_live(at.next()))
      item.extras.push_back({1, name_of_task(tasks, at)});
  }

  [[nodiscard]] Slot name_of_task(const TaskPages& tasks, Offset at) const {
    using enum TaskValue::Kind;
    const TaskValue value = tasks.get(at);
    const TaskValue::Kind kind = value.kind();
    Slot bits = value.bits();
    Slot extra = kind == kReady || kind == kRow || kind == kQuarantined ? 0 : tasks.extra(at);
    if (kind == kRow) row(bits = value.row_slot());
    if (kind == kOrdered || kind == kQueued) order_key(extra);
    if (kind == kFair) fair_key(extra);
    if (kind == kOptions) options(extra);
    if (value.has_time()) {
      Slot ordered = tasks.key(at).order_key();
      Slot fair = tasks.key(at).fair_key();
      order_key(ordered), fair_key(fair);
      extra = name_of(tasks.time(at, kind), ordered, fair);
    }
    TitleTable::Item title = t_.titles.item(tasks.title(at));
    title.number = 0;
    return name_of(at, bits, extra, title);
  }

  const Tables& t_;
  SnapshotSection section_{};
  LedgerContents contents_;
};

}  // namespace
}  // namespace baton::center

namespace baton::sim {

LedgerContents contents_of(const center::Ledger& ledger) {
  std::vector<std::string> pages;
  const auto snapshot = ledger.snapshot();
  while (std::optional<std::string> page = snapshot->next_page()) pages.push_back(std::move(*page));
  const center::Tables tables = center::read_snapshot(pages).value();
  return center::Renamer(tables).read(pages);
}

}  // namespace baton::sim
