#include "center/service/queries/type_list.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>

#include "center/service/queries/query_reply.h"
#include "common/base/text/plain_text.h"
#include "common/base/wire/wire_application.h"

namespace baton::center {
namespace {

// Collects the types of a page, each once, and notes if there are too many.
class TypeChoice {
 public:
  struct Chosen {
    TypeName name;  // Its queue is unset if only a worker knows the queue.
    std::string_view queue;
  };

  TypeChoice(const Ledger& ledger, const client::TypeFilter& filter, const Ledger::Sees& sees)
      : ledger_(ledger), filter_(filter), sees_(sees) {}

  void add_placed(const TypeKeeper& keeper) {
    for (const auto& [key, kept] : keeper.places().kept()) {
      if (is_shown(key)) add(key, ledger_.queue_name(key.first));
    }
  }

  void add_known(const TypeCoverage& coverage) {
    for (const auto& [queue, known] : coverage.queues()) {
      if (more || !is_shown(queue)) continue;
      const Result<QueueDetailView> found = ledger_.find_queue(queue);
      const QueueId id = found.ok() ? found.value().queue.id : QueueId();
      for (const auto& [type, workers] : known.workers) add({id, type}, queue);
      for (const auto& [lower, agents] : known.agents) {
        if (!folded_.contains({queue, lower})) add({id, agents.spelling}, queue);
      }
    }
  }

  void note_rivals(const TypeKeeper& keeper) {
    more = more || std::ranges::any_of(keeper.places().rivals(), [this](const auto& rival) {
             const auto& [queue, type] = rival.first;
             return is_asked_for(type) && is_shown(rival.first) &&
                    !names_.contains({ledger_.queue_name(queue), type});
           });
  }

  // Has the keeper count the tasks of the chosen types, if it does not know their numbers.
  void count(TypeKeeper& keeper) const {
    std::vector<TypeName> names;
    // A sweep forgets what is not wanted, and other callers need these.
    for (const auto& [key, kept] : keeper.places().kept()) names.emplace_back(key);
    for (const Chosen& one : chosen) {
      if (one.name.first) names.push_back(one.name);
    }
    keeper.counts().want(names);
  }

  std::vector<Chosen> chosen;
  bool more = false;

 private:
  [[nodiscard]] bool is_asked_for(std::string_view type) const {
    return filter_.type.empty() || filter_.type == type;
  }
  [[nodiscard]] bool is_shown(std::string_view queue) const {
    return (filter_.queue.empty() || filter_.queue == queue) && (!sees_ || sees_(queue));
  }
  [[nodiscard]] bool is_shown(const TypeKey& key) const {
    return ledger_.load_of(key.first) && is_shown(ledger_.queue_name(key.first));
  }

  void add(TypeName name, std::string_view queue) {
    if (!is_asked_for(name.second) || names_.contains({queue, name.second})) return;
    more = chosen.size() == kListRowsMax;
    if (more) return;
    chosen.push_back({name, queue});
    names_.emplace(queue, name.second);
    folded_.emplace(queue, lower_case(name.second));
  }

  const Ledger& ledger_;
  const client::TypeFilter& filter_;
  const Ledger::Sees& sees_;
  std::set<std::pair<std::string_view, std::string_view>> names_;  // queue and type
  std::set<std::pair<std::string_view, std::string>> folded_;      // Agents ignore the case.
};

// Returns the type without its figures, or nothing while its tasks are being counted.
std::optional<client::TypeInfo> present_of(const TypeChoice::Chosen& one, TypeKeeper& keeper,
                                           const TypeCoverage& coverage) {
  const auto& [id, type] = one.name;
  const std::optional<TypeLoad> load = id ? keeper.counts().find(one.name) : TypeLoad();
  if (!load) return std::nullopt;
  const std::uint64_t waiting = load->ready + load->delayed;
  // A worker postpones what it does not know. Without any worker, a delayed task is just not due.
  const bool is_due = (coverage.has_workers(one.queue) ? waiting : load->ready) > 0;
  return client::TypeInfo{.type = std::string(type),
                          .queue = std::string(one.queue),
                          .waiting = waiting,
                          .ready = load->ready,
                          .running = load->running,
                          .workers = coverage.workers_of(one.queue, type),
                          .unserved = is_due && coverage.nobody_knows(one.queue, type)};
}

}  // namespace

client::TypePage list_types(const Ledger& ledger, TypeKeeper& keeper, const TypeCoverage& coverage,
                            const client::TypeFilter& filter, const Ledger::Sees& sees,
                            Millis now) {
  TypeChoice choice(ledger, filter, sees);
  choice.add_placed(keeper);
  choice.add_known(coverage);
  choice.note_rivals(keeper);
  choice.count(keeper);

  const auto span = filter.day ? client::PastSpan::kDay : client::PastSpan::kHour;
  const Millis step = TypeTimeline::scale_of(span).step;
  client::TypePage page{
      .step = step, .last_step = std::max(Millis(1), now % step), .more = choice.more};
  std::size_t bytes = 0;
  for (const TypeChoice::Chosen& one : choice.chosen) {
    std::optional<client::TypeInfo> info = present_of(one, keeper, coverage);
    if (info) {
      keeper.fill(one.name, span, filter.steps, now, *info);
      v1::TypeInfo wire;
      baton::to_wire(*info, &wire);
      bytes += wire.ByteSizeLong();
    }
    if (info && bytes <= kPageBytesForClients) {
      page.types.push_back(std::move(*info));
    } else {
      page.more = true;
    }
  }
  std::ranges::sort(page.types, {},
                    [](const auto& info) { return std::tie(info.type, info.queue); });
  return page;
}

std::vector<TypeMetrics> measure_types(const Ledger& ledger, TypeKeeper& keeper,
                                       const TypeCoverage& coverage, Millis now) {
  constexpr auto kSpan = client::PastSpan::kHour;
  constexpr std::int64_t kWholeSteps = 5;
  const client::TypeFilter any;
  const Ledger::Sees all;
  TypeChoice choice(ledger, any, all);
  choice.add_placed(keeper);
  choice.count(keeper);
  const std::int64_t last = now / TypeTimeline::scale_of(kSpan).step;
  std::vector<TypeMetrics> types;
  for (const TypeChoice::Chosen& one : choice.chosen) {
    std::optional<client::TypeInfo> info = present_of(one, keeper, coverage);
    if (!info) continue;
    const TypeKeeper::Record& record = *keeper.places().find(one.name);
    info->total = record.timeline.sum(kSpan, last - kWholeSteps, last);
    types.push_back({std::move(*info), keeper.totals_of(record)});
  }
  return types;
}

}  // namespace baton::center
