#include "common/access/rights.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>

#include "common/base/labels.h"
#include "common/base/limits.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton {
namespace {

// In the order of their bits.
constexpr std::array<std::string_view, 5> kRightNames{"produce", "consume", "look", "operate",
                                                      "admin"};

constexpr std::string_view kMetricsRight = "metrics";

Status bad_right(std::string why) { return {ErrorCode::kInvalidArgument, std::move(why)}; }

std::string quoted_right(std::string_view text) { return "'" + visible(utf8_cut(text, 80)) + "'"; }

Result<RightSet> parse_right_names(std::string_view list) {
  for (RightSet rights = 0;;) {
    const std::size_t comma = list.find(',');
    const std::string_view word = trimmed(list.substr(0, comma));
    if (same_ignoring_case(word, kMetricsRight))
      return bad_right("metrics is a right on the whole cluster: give it alone, without a pattern");
    const auto* known = std::ranges::find_if(
        kRightNames, [word](std::string_view name) { return same_ignoring_case(name, word); });
    if (known == kRightNames.end())
      return bad_right(quoted_right(word) + " is none of " + names_of(right::kAny, ", ") +
                       ", metrics");
    rights |= 1U << (known - kRightNames.begin());
    if (comma == std::string_view::npos) return rights;
    list.remove_prefix(comma + 1);
  }
}

bool is_metrics_right(std::string_view text) {
  const std::size_t colon = text.find(':');
  return same_ignoring_case(trimmed(text.substr(0, colon)), kMetricsRight) &&
         (colon == std::string_view::npos || trimmed(text.substr(colon + 1)) == "*");
}

// A queue's name may have colons, a right's has none.
Result<QueueRights> parse_queue_rights(std::string_view text) {
  const std::size_t colon = text.find(':');
  BATON_ASSIGN_OR_RETURN(const RightSet rights, parse_right_names(text.substr(0, colon)));
  std::string_view pattern = colon == std::string_view::npos ? "" : trimmed(text.substr(colon + 1));
  if ((rights & right::kAdmin) != 0) {
    if (pattern == "*" || colon == std::string_view::npos)
      return QueueRights{"", true, right::kAny};
    return bad_right("admin is a right on the whole cluster, and takes no pattern");
  }
  if (pattern.empty()) return bad_right("add :QUEUE, :PREFIX* or, for all queues, :*");
  const bool is_prefix = pattern.ends_with('*');
  if (is_prefix) pattern.remove_suffix(1);
  if (pattern.find('*') != std::string_view::npos) return bad_right("* may only end a pattern");
  if (pattern.find(',') != std::string_view::npos) return bad_right("give one pattern at a time");
  if (!pattern.empty()) BATON_RETURN_IF_ERROR(validate_queue_name(pattern));
  return QueueRights{std::string(pattern), is_prefix, rights};
}

}  // namespace

std::string names_of(RightSet rights, std::string_view separator) {
  std::string names;
  for (std::size_t bit = 0; bit < kRightNames.size(); ++bit) {
    if ((rights >> bit & 1) != 0)
      names.append(names.empty() ? "" : separator).append(kRightNames[bit]);
  }
  return names;
}

Rights Rights::all() {
  Rights rights;
  rights.patterns_.push_back({"", true, right::kAny});
  return rights;
}

Result<Rights> Rights::parse(std::span<const std::string> texts) {
  std::map<std::pair<std::string, bool>, RightSet> merged;
  Rights rights;
  for (const std::string& text : texts) {
    if (is_metrics_right(text)) {
      rights.has_metrics_ = true;
      continue;
    }
    const Result<QueueRights> one = parse_queue_rights(text);
    if (!one.ok())
      return bad_right("the right " + quoted_right(text) + ": " + one.status().message());
    merged[{one.value().name, one.value().is_prefix}] |= one.value().rights;
    if (merged.size() > kPatternsMax) return bad_right("a user may have 100 patterns at most");
  }
  for (const auto& [pattern, set] : merged)
    rights.patterns_.push_back({pattern.first, pattern.second, set});
  return (rights.on_all() & right::kAdmin) != 0 ? all() : rights;
}

std::vector<std::string> Rights::texts() const {
  if ((on_all() & right::kAdmin) != 0) return {"admin"};
  std::vector<std::string> texts;
  texts.reserve(patterns_.size());
  for (const QueueRights& one : patterns_)
    texts.push_back(names_of(one.rights, ",") + ":" + one.name + (one.is_prefix ? "*" : ""));
  if (has_metrics_) texts.emplace_back(kMetricsRight);
  return texts;
}

RightSet Rights::on(std::string_view queue) const {
  RightSet rights = 0;
  for (const QueueRights& one : patterns_) rights |= one.matches(queue) ? one.rights : 0;
  return rights;
}

RightSet Rights::on_some() const {
  RightSet rights = 0;
  for (const QueueRights& one : patterns_) rights |= one.rights;
  return rights;
}

bool Rights::cover(const Rights& other) const {
  // No name has a *, so only a prefix matches one that ends with it.
  return std::ranges::all_of(other.patterns_, [this](const QueueRights& theirs) {
    return (theirs.rights & ~on(theirs.name + (theirs.is_prefix ? "*" : ""))) == 0;
  });
}

}  // namespace baton
