#include "programs/baton/kit/list_flags.h"

#include <limits>
#include <utility>

#include "common/base/field_match.h"
#include "common/base/text/utf8.h"
#include "common/daemon/arguments.h"
#include "common/daemon/flags.h"
#include "programs/baton/kit/count_check.h"

namespace baton::commands {

std::string check_filter_text(const std::string& text) {
  return text.size() <= kTaskTextBytesMax && is_utf8(text) ? "" : "at most 200 bytes of UTF-8";
}

void ListFlags::add_queue_and_type_to(CLI::App& command, Use use) {
  const bool lists = use == Use::kList;
  command.add_option("-q,--queue", queue, lists ? "the queue (default: all queues)" : "the queue")
      ->check([](const std::string& text) { return validate_queue_name(text).message(); });
  command.add_option("--type", type, "only tasks of this type")->check(check_filter_text);
}

void ListFlags::add_to(CLI::App& command, Use use) {
  add_queue_and_type_to(command, use);
  const auto set_where = [this](const std::vector<std::string>& texts) {
    for (const std::string& text : texts) {
      const Result<client::FieldMatch> match = client::parse_field_match(text);
      if (match.ok()) where.push_back(match.value());
      const Status valid = match.ok() ? client::validate_field_matches(where) : match.status();
      if (!valid.ok()) throw CLI::ValidationError("--where", valid.message());
    }
  };
  command
      .add_option_function<std::vector<std::string>>(
          "--where", set_where,
          "only tasks with this header, or with this field at any depth of their JSON payload,\n"
          "such as customer=4711 or order.customer=4711; may be repeated")
      ->type_name("FIELD=VALUE")
      ->allow_extra_args(false);
  CLI::Option* only_reason =
      command.add_option("--reason", reason, "only tasks whose last reason contains this text");
  only_reason->check([](const std::string& text) {
    return text.size() <= kReasonBytesMax ? "" : "at most 1,024 bytes";
  });
  // An empty filter matches every task. That is harmless in a list, but not in an action.
  if (use == Use::kList) may_be_empty(only_reason);
  command.add_option(
      "--reason-like", reason_like,
      "only tasks whose last reason equals this text, ignoring numbers except exit codes");
  command.add_option("--name", name, "only tasks whose name contains this text")
      ->check(check_filter_text);
  add_duration_flag(command, "--older-than", older_than,
                    "only tasks created more than this long ago")
      ->default_str("");
  command.add_option("--min-attempts", min_attempts, "only tasks with at least this many attempts")
      ->check(CLI::Range(1U, 1'000'000U));
  command.add_option("--order-key", order_key, "only tasks of this ordering key")
      ->check(check_filter_text);
  command.add_option("--fair-key", fair_key, "only tasks of this fairness key")
      ->check(check_filter_text);
  command
      .add_option_function<std::string>(
          "--parent", [this](const std::string& text) { parent = parse_task_id(text).value(); },
          "only the children of this task")
      ->type_name("ID")
      ->check([](const std::string& text) { return parse_task_id(text).status().message(); });
}

bool ListFlags::has_finer_filter() const {
  return older_than > Millis(0) || min_attempts > 0 || !order_key.empty() || !fair_key.empty() ||
         !name.empty() || !reason_like.empty() || !where.empty() || parent;
}

bool ListFlags::given() const { return !queue.empty() || !type.empty() || has_finer_filter(); }

bool ListFlags::splits_groups() const { return !reason.empty() || has_finer_filter(); }

TaskListing ListFlags::listing(client::TaskState state, WallTime now) const {
  TaskListing listing;
  listing.queue = queue;
  listing.state = state;
  listing.filter.reason_has = reason;
  if (older_than > Millis(0)) listing.filter.created_before = {now.ms - older_than.count()};
  listing.filter.attempts_min = min_attempts;
  listing.filter.order_key = order_key;
  listing.filter.fair_key = fair_key;
  listing.filter.type = type;
  listing.filter.name_has = name;
  if (!reason_like.empty()) listing.filter.reason_like = reason_like;
  listing.filter.where = where;
  listing.filter.parent = parent;
  listing.filter.newest_first = queue.empty();
  return listing;
}

void PageFlags::add_to(CLI::App& command) {
  CLI::Option* some = command.add_option("--limit", limit, "at most this many rows")
                          ->check(at_least_one())
                          ->capture_default_str();
  command.add_flag("--all", all, "all rows, fetched page by page")->excludes(some);
}

std::uint64_t PageFlags::rows_max() const {
  return all ? std::numeric_limits<std::uint64_t>::max() : limit;
}

}  // namespace baton::commands
