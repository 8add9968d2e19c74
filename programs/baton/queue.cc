// baton queue ls | show | set | pause | resume | purge | remove

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <memory>
#include <sstream>
#include <string>
#include <utility>

#include "client/admin/foresight.h"
#include "common/base/messages.h"
#include "common/base/options/setting_text.h"
#include "common/base/text/time_text.h"
#include "common/daemon/arguments.h"
#include "programs/baton/kit/give_up.h"
#include "programs/baton/kit/info_json.h"
#include "programs/baton/kit/list_flags.h"
#include "programs/baton/kit/program.h"
#include "programs/baton/kit/query.h"
#include "programs/baton/queue_loss.h"
#include "programs/baton/queue_purge.h"
#include "programs/baton/setting_flags.h"

namespace baton::commands {
namespace {

constexpr std::uint32_t kPageQueues = 1000;

class QueueLister {
 public:
  QueueLister(Query& query, std::string prefix, std::uint64_t rows_max)
      : query_(query),
        prefix_(std::move(prefix)),
        rows_max_(rows_max),
        rows_(query.out(), query.format(),
              {{"name", "QUEUE"},
               {"ready", "READY"},
               {"delayed", "DELAYED"},
               {"claimed", "CLAIMED"},
               {"held", "HELD"},
               {"blocked", "BLOCKED"},
               {"dead", "DEAD"},
               {"quarantined", "QUARANTINED"},
               {"done", "DONE"},
               {"waiting", "WAITING"},
               {"paused", "PAUSED"},
               {"retrying", "RETRYING", true},
               {"failed_attempts", "FAILED", true},
               {"timed_out_attempts", "TIMED_OUT", true},
               {"last_failure", "LAST_FAILURE", true},
               {"flow", "FLOW", true}}) {}

  void next_page(const std::string& cursor) {
    const auto limit =
        static_cast<std::uint32_t>(std::min<std::uint64_t>(rows_max_ - listed_, kPageQueues));
    query_.admin().list_queues(prefix_, limit, cursor, query_.timeout(),
                               [this](Result<client::QueuePage> page) { on_page(page); });
  }

 private:
  void on_page(const Result<client::QueuePage>& page) {
    if (!page.ok()) return query_.fail(page.status());
    for (const client::QueueInfo& queue : page.value().queues) rows_.add(to_json(queue));
    listed_ += page.value().queues.size();
    const bool more = !page.value().next.empty();
    if (more && listed_ < rows_max_ && query_.out().ok()) return next_page(page.value().next);
    rows_.finish();
    if (more && query_.out().ok()) {
      print_message("there are more: --limit N or --all shows them");
    }
    query_.finish();
  }

  Query& query_;
  const std::string prefix_;
  const std::uint64_t rows_max_;
  RowWriter rows_;
  std::uint64_t listed_ = 0;
};

void add_queue_list(Program& program, CLI::App& noun) {
  struct Options {
    std::string prefix;
    PageFlags pages;
  };
  auto options = std::make_shared<Options>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "ls",
       .summary =
           "List the queues with their task counts by state. DONE counts all tasks ever "
           "completed;\n"
           "WAITING counts consumers that wait for a task. RETRYING is a part of DELAYED. FAILED\n"
           "and TIMED_OUT count attempts since the current center became the leader.\n"
           "`queue show` has more detail.",
       .examples = "  baton queue ls\n"
                   "  baton queue ls mail/ -o json"},
      [options](CommonOptions common) {
        return run_query(std::move(common), [&](Query& query) {
          query
              .own(std::make_unique<QueueLister>(query, options->prefix, options->pages.rows_max()))
              .next_page("");
        });
      });
  may_be_empty(
      command.add_option("PREFIX", options->prefix, "only queues whose name starts with this"));
  options->pages.add_to(command);
}

void add_name(CLI::App& command, std::string& name) {
  command.add_option("QUEUE", name, "the queue")->required()->check([](const std::string& text) {
    return validate_queue_name(text).message();
  });
}

void print_detail(Query& query, const client::QueueDetail& queue) {
  Json json = to_json(queue);
  QueueChange all = change_to(queue.settings);
  if (query.format() == OutputFormat::kTable) {
    // Scripts read a rate per second as a plain number.
    if (all.max_rate_period == kRatePeriodMin) all.max_rate_period.reset();
    json.update(settings_text(all));
  } else {
    json["settings"] = settings_json(all);
  }
  query.print_and_finish(json);
}

void add_show(Program& program, CLI::App& noun) {
  auto name = std::make_shared<std::string>();
  add_name(program.add_command(noun,
                               {.name = "show",
                                .summary = "Show a queue's counters and settings.",
                                .examples = "  baton queue show mail\n"
                                            "  baton queue show mail -o json | jq .settings"},
                               [name](CommonOptions common) {
                                 return run_query(std::move(common), [&](Query& query) {
                                   query.admin().show_queue(
                                       *name, query.timeout(),
                                       [&query](Result<client::QueueDetail> queue) {
                                         if (!queue.ok()) return query.fail(queue.status());
                                         print_detail(query, queue.value());
                                       });
                                 });
                               }),
           *name);
}

// ---- changing -------------------------------------------------------------------------------------

WallTime clock_now() { return AsioLoop().wall_now(); }

// Returns a Loss::foresee that describes the queue with `describe`.
auto foresee_from_queue(std::string name, bool may_be_absent,
                        std::function<std::string(const client::QueueDetail&)> describe) {
  return [name = std::move(name), may_be_absent, describe = std::move(describe)](
             Query& query, const TellLoss& tell) {
    query.admin().show_queue(name, query.timeout(), [=](const Result<client::QueueDetail>& queue) {
      if (queue.ok()) return tell(describe(queue.value()));
      if (may_be_absent && queue.status().code() == ErrorCode::kNotFound)
        return tell(std::string());
      tell(queue.status());
    });
  };
}

// Applies the change, and reports it with `sentence` on stderr, or on stdout if the format is JSON.
void change_queue(Query& query, const std::string& name, const QueueChange& change,
                  const std::string& sentence) {
  const auto report = [&query, name, change, sentence](const Status& set) {
    if (!set.ok()) return query.fail(set);
    if (query.format() != OutputFormat::kTable) {
      return query.print_and_finish(Json{{"name", name}, {"settings", settings_json(change)}});
    }
    print_message_lines(sentence);
    query.finish();
  };
  query.admin().set_queue(name, change, query.timeout(), report);
}

// `kept_rate` is the queue's rate if the change leaves it alone, and otherwise empty.
std::string settings_sentences(const std::string& name, const QueueChange& change,
                               const std::string& kept_rate) {
  const Json texts = settings_text(change);
  std::ostringstream lines;
  for (const auto& [setting, text] : texts.items()) {
    lines << "queue " << name << ": " << setting;
    if (setting == "max_rate" && !kept_rate.empty()) {
      lines << " stays " << kept_rate << "; write " << text.get<std::string>()
            << "/s to change it\n";
    } else {
      lines << " is " << text.get<std::string>() << "\n";
    }
  }
  return lines.str();
}

// A bare number that equals the rounded rate leaves the exact rate alone, so look at that first.
void set_queue(Query& query, const std::string& name, const QueueChange& change) {
  if (change.keep == KeepFinished::kResults && !change.keep_payload_bytes && stderr_is_terminal())
    print_message(
        "note: --keep also turns --keep-payload-bytes off, so searches miss finished tasks");
  if (change.max_rate.value_or(0) == 0 || change.max_rate_period)
    return change_queue(query, name, change, settings_sentences(name, change, ""));
  query.admin().show_queue(
      name, query.timeout(), [&query, name, change](const Result<client::QueueDetail>& queue) {
        const QueueSettings before = queue.ok() ? queue.value().settings : QueueSettings();
        const bool stays =
            change.max_rate == before.max_rate && before.max_rate_period != kRatePeriodMin;
        const std::string kept_rate =
            stays ? settings_text(change_to(before)).value("max_rate", "") : "";
        change_queue(query, name, change, settings_sentences(name, change, kept_rate));
      });
}

std::string pause_sentence(const std::string& name, const QueueChange& change) {
  if (change.paused != true) return "queue " + name + " is not paused any more";
  const std::int64_t until_ms = change.paused_until.value_or(WallTime()).ms;
  return "queue " + name + " is paused until " +
         (until_ms == 0 ? "`baton queue resume " + name + "`" : rfc3339(until_ms));
}

// Pauses or resumes. Fails if the queue does not exist, so that a typo does not create one.
void pause_known_queue(Query& query, const std::string& name, const QueueChange& change,
                       const std::string& otherwise) {
  query.admin().show_queue(
      name, query.timeout(),
      [&query, name, change, otherwise](const Result<client::QueueDetail>& queue) {
        if (queue.ok()) return change_queue(query, name, change, pause_sentence(name, change));
        const bool none = queue.status().code() == ErrorCode::kNotFound;
        query.fail({queue.status().code(), queue.status().message() + (none ? otherwise : ""),
                    queue.status().cause()});
      });
}

void add_set(Program& program, CLI::App& noun) {
  struct Options {
    std::string name;
    QueueChange change;
    LossFlags loss{InScripts::kGoesOn};
  };
  auto options = std::make_shared<Options>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "set",
       .summary =
           "Change the settings of a queue, creating it if necessary. Most changes apply at "
           "once, even to\n"
           "waiting tasks. The value `default` resets a setting. If lower limits would drop\n"
           "finished tasks or idempotency keys, prints how many, and asks on a terminal.",
       .examples = "  baton queue set mail --max-attempts 3 --backoff 10s..1h\n"
                   "  baton queue set pay --on-uncertain hold         hold interrupted tasks\n"
                   "  baton queue set api --max-rate 50/s --max-in-flight 8 --max-per-fair-key 2\n"
                   "  baton queue set api --max-rate 5000/h --max-rate-per-fair-key 10/min\n"
                   "  baton queue set api --max-rate default"},
      [options](const CommonOptions& common) {
        if (options->change == QueueChange())
          return usage_error("queue set", "no setting was given");
        const Status valid = settle_change(options->change, clock_now());
        if (!valid.ok()) return usage_error("queue set", valid.message());
        const auto set = [&] {
          return run_query(common,
                           [&](Query& query) { set_queue(query, options->name, options->change); });
        };
        if (!may_drop_data(options->change) && !options->loss.dry_run) return set();
        const auto describe = [&](const client::QueueDetail& queue) {
          return loss_by_change(queue, options->change);
        };
        return give_up(common, options->loss,
                       {"change the settings?",
                        foresee_from_queue(options->name, /*may_be_absent=*/true, describe), set});
      });
  add_name(command, options->name);
  add_setting_flags(command, options->change, clock_now);
  options->loss.add_to(command);
}

void add_pause(Program& program, CLI::App& noun) {
  struct Options {
    std::string name;
    std::string until;
    bool create = false;
  };
  auto options = std::make_shared<Options>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "pause",
       .summary =
           "Stop handing out a queue's tasks. Producers and existing claims are not affected.",
       .examples = "  baton queue pause mail\n"
                   "  baton queue pause mail --until +30m\n"
                   "  baton queue pause mail --until 2026-12-24T18:00:00Z\n"
                   "  baton queue pause next-week --create            before the first task comes"},
      [options](CommonOptions common) {
        return run_query(std::move(common), [&](Query& query) {
          QueueChange change;
          change.paused = true;
          change.paused_until = WallTime();
          if (!options->until.empty()) {
            const WallTime now = query.loop().wall_now();
            change.paused_until = parse_when(options->until, now).value();
            change.paused_for = parse_from_now(options->until);
            if (change.paused_until <= now)
              return query.fail({ErrorCode::kInvalidArgument, options->until + " is in the past"});
          }
          if (options->create)
            return change_queue(query, options->name, change,
                                pause_sentence(options->name, change));
          pause_known_queue(query, options->name, change, "; --create creates it paused");
        });
      });
  add_name(command, options->name);
  command.add_flag("--create", options->create, "create the queue if it does not exist");
  command
      .add_option("--until", options->until,
                  "resume automatically at this time or after this duration\n"
                  "(default: stay paused until `baton queue resume`)")
      ->type_name("TIME|+DURATION")
      ->check([](const std::string& text) {
        const auto when = parse_when(text, WallTime());
        if (!when.ok()) return when.status().message();
        const bool fits = when.value().ms > 0 && when.value() <= kNotBeforeMax;
        return std::string(fits ? "" : "the year is outside 1970 to 2200");
      });
}

void add_resume(Program& program, CLI::App& noun) {
  auto name = std::make_shared<std::string>();
  add_name(program.add_command(noun,
                               {.name = "resume",
                                .summary = "Hand out tasks of a paused queue again.",
                                .examples = "  baton queue resume mail"},
                               [name](CommonOptions common) {
                                 return run_query(std::move(common), [&](Query& query) {
                                   QueueChange change;
                                   change.paused = false;
                                   change.paused_until = WallTime();
                                   pause_known_queue(query, *name, change, "");
                                 });
                               }),
           *name);
}

// ---- purging ----------------------------------------------------------------------------------------

struct PurgeOptions {
  std::string name;
  LossFlags loss;
};

void count_purge(Query& query, const std::string& name) {
  query.admin().show_queue(
      name, query.timeout(), [&query, name](Result<client::QueueDetail> queue) {
        if (!queue.ok()) return query.fail(queue.status());
        query.print_and_finish(Json{
            {"name", name}, {"would_be_cancelled", client::foresee_purge(queue.value().info)}});
      });
}

int purge(const CommonOptions& common, const PurgeOptions& options) {
  const auto cancel = [&] {
    return run_query(common, [&](Query& query) {
      if (options.loss.dry_run) return count_purge(query, options.name);
      purge_and_wait(query, options.name);
    });
  };
  if (options.loss.yes || options.loss.dry_run) return cancel();  // Its output has the number.
  return give_up(
      common, options.loss,
      {"cancel every task that waits in queue '" + options.name + "'?",
       foresee_from_queue(options.name, /*may_be_absent=*/false, loss_by_purge), cancel});
}

void add_purge(Program& program, CLI::App& noun) {
  auto options = std::make_shared<PurgeOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "purge",
       .summary =
           "Cancel a queue's ready, delayed and blocked tasks. Claimed, held and dead tasks stay.\n"
           "Workflows that sleep or wait are cancelled too.",
       .examples = "  baton queue purge mail --dry-run\n"
                   "  baton queue purge mail --yes"},
      [options](const CommonOptions& common) { return purge(common, *options); });
  add_name(command, options->name);
  options->loss.add_to(command);
}

// ---- removing ---------------------------------------------------------------------------------------

struct RemoveOptions {
  std::string name;
  bool if_exists = false;
  LossFlags loss;
};

void print_removal(Query& query, const std::string& name, bool removed) {
  if (query.format() != OutputFormat::kTable)
    return query.print_and_finish(Json{{"name", name}, {"removed", removed}});
  print_message("queue " + name + ": " + (removed ? "removed" : "does not exist"));
  query.finish();
}

int remove(const CommonOptions& common, const RemoveOptions& options) {
  const auto remove_queue = [&] {
    return run_query(common, [&](Query& query) {
      query.admin().remove_queue(
          options.name, query.timeout(), [&query, &options](const Status& status) {
            const bool none = status.code() == ErrorCode::kNotFound && options.if_exists;
            if (!status.ok() && !none) return query.fail(status);
            print_removal(query, options.name, status.ok());
          });
    });
  };
  return give_up(common, options.loss,
                 {"remove queue '" + options.name + "' with its settings and finished tasks?",
                  foresee_from_queue(options.name, options.if_exists, loss_by_removal),
                  remove_queue, DryRun::kAbsent});
}

void add_remove(Program& program, CLI::App& noun) {
  auto options = std::make_shared<RemoveOptions>();
  CLI::App& command = program.add_command(
      noun,
      {.name = "remove",
       .summary = "Remove an empty queue with its settings, idempotency keys and finished tasks. "
                  "No consumer\n"
                  "may be waiting on it. Using the name again creates a new queue.",
       .examples = "  baton queue remove test --yes\n"
                   "  baton queue remove job-17 --if-exists --yes"},
      [options](const CommonOptions& common) { return remove(common, *options); });
  add_name(command, options->name);
  command.add_flag("--if-exists", options->if_exists, "succeed even if the queue does not exist");
  options->loss.add_to(command);
}

}  // namespace

void add_queue(Program& program) {
  CLI::App& noun = program.add_noun("queue", "Inspect, configure and pause queues");
  add_queue_list(program, noun);
  add_show(program, noun);
  add_set(program, noun);
  add_pause(program, noun);
  add_resume(program, noun);
  add_purge(program, noun);
  add_remove(program, noun);
}

}  // namespace baton::commands
