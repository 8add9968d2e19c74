#include "programs/baton/backup/consequences.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "backup/format.h"
#include "backup/restore/catalog_items.h"
#include "center/service/schedules/schedule_item.h"
#include "common/access/gate.h"
#include "common/base/text/time_text.h"
#include "common/schedule/run_plan.h"

namespace baton::commands {
namespace {

using backup::ExpiringEvents;
using backup::RestorePlan;

std::string number_of(std::uint64_t count, const std::string& noun) {
  return std::to_string(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string when_it_happens(const RestorePlan& plan) {
  return plan.holds ? " when the hold is released" : " as soon as the cluster starts";
}

void tell_of_tasks_and_topics(const RestorePlan& plan, Consequences& told) {
  told.lines.push_back("the backup has all that was confirmed before " + rfc3339(plan.began.ms) +
                       "; what came later may be missing");
  told.lines.push_back(
      "tasks that were unfinished then will run again, even if they have finished since: " +
      std::to_string(plan.claimed) + " running and " +
      std::to_string(plan.waiting + plan.unreported) + " waiting");
  for (const RestorePlan::Shard& shard : plan.shards) {
    if (shard.topic.empty()) continue;
    told.lines.push_back("topic " + shard.topic + " ends before offset " +
                         std::to_string(shard.end.value()) +
                         (shard.continues ? ", and continues there" : ", and is sealed"));
  }
  if (std::ranges::any_of(plan.shards, &RestorePlan::Shard::continues)) {
    told.warnings.emplace_back(
        "later offsets of these topics are given out again, to other events. Set back every "
        "reader that has stored a later offset, or it will skip those events");
  }
}

void tell_of_undone_changes(const center::Ledger& ledger, Consequences& told) {
  told.lines.emplace_back(
      "the settings of queues, topics and schedules are as in the backup: later changes, pauses "
      "and purges are undone");
  if (backup::items_with_prefix(ledger, kUserItems).empty()) return;
  told.warnings.emplace_back(
      "users, rights and secrets are as in the backup, so those that you have revoked since work "
      "again. Revoke them again before clients can reach the cluster");
}

// The center needs several plans to get past many missed times. This adds them up.
RunPlan plan_all_due_times(const Schedule& schedule, const Timetable& times, WallTime after,
                           WallTime now, bool is_running) {
  std::uint64_t skipped = 0;
  for (;;) {
    RunPlan plan = plan_runs(schedule, times, after, now, is_running);
    if (!plan.runs.empty() || plan.skipped() == 0) {
      plan.missed += skipped;
      return plan;
    }
    skipped += plan.skipped();
    after = plan.last_skipped;
  }
}

// Returns true if it has a run for a time that has passed.
bool tell_of_schedule(const center::ScheduleItem& item, const RestorePlan& plan, bool is_running,
                      WallTime now, Consequences& told) {
  const std::string schedule = "schedule " + item.schedule.name;
  if (!item.times.ok()) {
    told.warnings.push_back(schedule + " may run again, but this machine cannot tell when: " +
                            item.times.status().message());
    return true;
  }
  const RunPlan due =
      plan_all_due_times(item.schedule, item.times.value(), item.reached(), now, is_running);
  const WallTime next = item.times.value().next_after(std::max(now, item.reached()));
  const std::string skips = "skips " + number_of(due.skipped(), "time") + " since the backup";
  if (!due.runs.empty()) {
    const std::string first = rfc3339(due.runs.front().ms);
    told.lines.push_back(
        schedule + " will fire again" + when_it_happens(plan) + ": " +
        number_of(due.runs.size(), "run") + " in queue " + item.schedule.queue + ", for " +
        (due.runs.size() == 1 ? first : first + " to " + rfc3339(due.runs.back().ms)) +
        (due.skipped() > 0 ? "; it " + skips : ""));
  } else {
    told.lines.push_back(schedule + " " + (due.skipped() > 0 ? skips : "has no time to repeat") +
                         ", and is next due at " + rfc3339(next.ms));
  }
  told.json["schedules"].push_back({{"name", item.schedule.name},
                                    {"queue", item.schedule.queue},
                                    {"runs", due.runs.size()},
                                    {"skipped", due.skipped()},
                                    {"next", rfc3339(next.ms)}});
  return !due.runs.empty();
}

bool tell_of_schedules(const RestorePlan& plan, const center::Ledger& ledger, WallTime now,
                       Consequences& told) {
  told.json["schedules"] = Json::array();
  bool fires = false;
  for (const CatalogItem& stored : backup::items_with_prefix(ledger, kScheduleItems)) {
    const std::optional<center::ScheduleItem> item =
        center::ScheduleItem::find(ledger, stored.name.substr(kScheduleItems.size()));
    if (!item || item->stored.paused()) continue;
    // A run that is unfinished in the backup can finish during a hold.
    const bool is_running = !plan.holds && item->unfinished_run(ledger);
    fires |= tell_of_schedule(*item, plan, is_running, now, told);
  }
  return fires;
}

// Returns true if retention deletes any of its events at once.
bool tell_of_retention(const ExpiringEvents& expiring, const RestorePlan& plan,
                       Consequences& told) {
  const std::string topic = "topic " + expiring.topic;
  const std::string noun = expiring.are_tombstones ? "tombstone" : "event";
  if (expiring.events > 0) {
    told.lines.push_back(topic + ": retention will delete " + number_of(expiring.events, noun) +
                         when_it_happens(plan) + ", from offset " +
                         std::to_string(expiring.first.value()) + " to " +
                         std::to_string(expiring.last.value()));
  }
  Json undelivered = Json::object();
  for (const auto& [queue, events] : expiring.behind) {
    std::string& line = told.lines.emplace_back(topic);
    line += ": the subscription of queue " + queue;
    line += " has not received " + std::to_string(events) + " of them";
    undelivered[queue] = events;
  }
  if (expiring.next)
    told.lines.push_back(topic + ": its next " + noun + " expires at " +
                         rfc3339(expiring.next->ms));
  const bool deletes = expiring.events > 0;
  told.json["retention"].push_back(
      {{"topic", expiring.topic},
       {"events", expiring.events},
       {"first", deletes ? Json(expiring.first.value()) : Json()},
       {"last", deletes ? Json(expiring.last.value()) : Json()},
       {"undelivered", std::move(undelivered)},
       {"next", expiring.next ? Json(rfc3339(expiring.next->ms)) : Json()}});
  return deletes;
}

void tell_of_hold(const RestorePlan& plan, const center::Ledger& ledger, bool is_needed,
                  Consequences& told) {
  told.json["hold"] = plan.holds;
  if (!plan.holds) {
    if (is_needed)
      told.warnings.emplace_back(
          "to keep these schedules and retention waiting until you decide, restore with --hold");
    return;
  }
  told.lines.emplace_back(
      "schedules and the retention of topics are on hold until you run `baton backup release`");
  if (ledger.rules() < FeatureLevel::k8)
    told.warnings.emplace_back(
        "the daemons of Baton 0.4.0 can open this data, but ignore the hold: start only newer "
        "ones");
}

void tell_of_size(const RestorePlan& plan, Consequences& told) {
  told.json["replicas_at_backup"] = plan.replicas;
  told.json["voters_at_backup"] = plan.voters == 0 ? Json() : Json(plan.voters);
  if (plan.replicas > 1) {
    const std::string copies = std::to_string(plan.replicas);
    told.lines.push_back("each payload had " + copies +
                         " copies, and has 1 until you run `baton center set --replicas " + copies +
                         "`");
  }
  if (plan.voters > 1) {
    told.lines.push_back("the cluster had " + number_of(plan.voters, "center") +
                         ", and has 1 until you run `baton center add`");
  } else if (plan.voters == 0) {
    told.lines.emplace_back(
        "the restored cluster has 1 center, and this backup does not say how many there were");
  }
}

}  // namespace

Consequences consequences_of(const RestorePlan& plan, const v1::BackupManifest& manifest,
                             const center::Ledger& ledger, WallTime now) {
  Consequences told{.lines = {}, .warnings = gaps_of_backup(manifest), .json = Json::object()};
  tell_of_tasks_and_topics(plan, told);
  tell_of_undone_changes(ledger, told);
  bool needs_hold = tell_of_schedules(plan, ledger, now, told);
  told.json["retention"] = Json::array();
  for (const ExpiringEvents& expiring : plan.expiring)
    needs_hold |= tell_of_retention(expiring, plan, told);
  tell_of_hold(plan, ledger, needs_hold, told);
  tell_of_size(plan, told);
  return told;
}

std::string catching_up_of(const client::ScheduleInfo& info, WallTime now) {
  if (info.paused || info.next.empty() || info.next.front() > now) return "";
  const std::string schedule = "warning: schedule " + info.schedule.name;
  const Result<Timetable> times = Timetable::parse(info.schedule.timing);
  if (!times.ok())
    return schedule +
           " is due, but this machine cannot tell how often: " + times.status().message() + "\n";
  const RunPlan due = plan_all_due_times(info.schedule, times.value(), {info.next.front().ms - 1},
                                         now, static_cast<bool>(info.unfinished_run));
  const std::string skips = "skip about " + number_of(due.skipped(), "time");
  if (due.runs.empty()) return due.skipped() > 0 ? schedule + " will " + skips + "\n" : "";
  return schedule + " will create about " + number_of(due.runs.size(), "run") + " in queue " +
         info.schedule.queue + (due.skipped() > 0 ? ", and " + skips : "") + "\n";
}

std::vector<std::string> gaps_of_backup(const v1::BackupManifest& manifest) {
  std::vector<std::string> gaps;
  if (const std::uint64_t lost = backup::lost_records_of(manifest); lost > 0)
    gaps.push_back(std::to_string(lost) +
                   " records were already damaged when the backup was taken, and stay unreadable");
  if (std::string history = backup::lack_of_history(manifest); !history.empty())
    gaps.push_back(std::move(history));
  return gaps;
}

}  // namespace baton::commands
