#include "gateway/amqp/routing/binding_index.h"

#include <algorithm>
#include <utility>

#include "common/base/check.h"
#include "common/base/hashes/hash64.h"

namespace baton::amqp {
namespace {

// Bindings under this hash are tried for every message.
constexpr std::uint64_t kNoHeader = 0;
// A binding that takes any of more headers is among those, so that its memory stays in proportion.
constexpr std::size_t kIndexedHeadersMax = 8;

bool has_wildcard(std::string_view key) {
  return key.find_first_of("*#") != std::string_view::npos;
}

// Values that are alike have the same hash.
std::uint64_t hash_of_header(std::string_view name, const Value& value) {
  Hash64 hash;
  hash.add(name);
  const std::optional<std::int64_t> number = value.integer();
  number ? hash.add(static_cast<std::uint64_t>(*number)) : hash.add(value.bytes);
  return hash.value();
}

// What a binding of a headers exchange asks for.
struct HeaderCondition {
  explicit HeaderCondition(const Table& arguments) : wanted(arguments.fields()) {
    const std::string_view how = arguments.text("x-match").value_or("all");
    needs_all = how.starts_with("all");
    std::erase_if(wanted, [how](const Table::Field& field) {
      return field.first == "x-match" ||
             (field.first.starts_with("x-") && !how.ends_with("-with-x"));
    });
  }

  [[nodiscard]] bool is_met_by(const std::map<std::string, Value>& headers) const {
    const auto fits = [&headers](const Table::Field& field) {
      const auto given = headers.find(field.first);
      return given != headers.end() &&
             (field.second.type == 'V' || field.second.is_like(given->second));
    };
    return needs_all ? std::ranges::all_of(wanted, fits) : std::ranges::any_of(wanted, fits);
  }

  [[nodiscard]] std::vector<std::uint64_t> hashes() const {
    if (needs_all ? wanted.empty() : wanted.size() > kIndexedHeadersMax) return {kNoHeader};
    std::vector<std::uint64_t> all;
    all.reserve(wanted.size());
    for (const auto& [name, value] : wanted) all.push_back(hash_of_header(name, value));
    return all;
  }

  std::vector<Table::Field> wanted;
  bool needs_all = true;
};

template <class Groups, class Key>
void leave_group(Groups& groups, const Key& key, const Binding& binding) {
  const auto group = groups.find(key);
  if (group != groups.end() && group->second.erase(&binding) > 0 && group->second.empty())
    groups.erase(group);
}

template <class Groups, class Key>
void take_group(const Groups& groups, const Key& key, std::vector<const Binding*>& into) {
  if (const auto group = groups.find(key); group != groups.end())
    into.insert(into.end(), group->second.begin(), group->second.end());
}

}  // namespace

void BindingIndex::add(const Binding& binding) {
  BATON_CHECK(all_.emplace(binding.item, &binding).second);
  const std::string& key = binding.stored.key();
  (has_wildcard(key) ? by_pattern_[key + '.'] : by_key_[key]).insert(&binding);

  const HeaderCondition condition(binding.arguments);
  std::vector<std::uint64_t> hashes = condition.hashes();
  // If it needs all its headers, the rarest one is enough to find it.
  const auto uses = [this](std::uint64_t hash) {
    return by_header_.contains(hash) ? by_header_[hash].size() : 0;
  };
  if (condition.needs_all) hashes = {std::ranges::min(hashes, {}, uses)};
  for (const std::uint64_t hash : hashes) by_header_[hash].insert(&binding);
}

void BindingIndex::remove(const Binding& binding) {
  BATON_CHECK(all_.erase(binding.item) == 1);
  leave_group(by_key_, binding.stored.key(), binding);
  leave_group(by_pattern_, binding.stored.key() + '.', binding);
  for (const std::uint64_t hash : HeaderCondition(binding.arguments).hashes())
    leave_group(by_header_, hash, binding);
}

void BindingIndex::match_direct(std::span<const std::string> keys, Matches& matches) const {
  for (const std::string& key : keys)
    has_wildcard(key) ? take_group(by_pattern_, key + '.', matches.found)
                      : take_group(by_key_, key, matches.found);
  matches.steps += keys.size();
}

// Also enters each # behind the child, since that may stand for no word.
void BindingIndex::enter_child(std::string_view node, std::string_view word, Nodes& into) const {
  for (std::string child = std::string(node).append(word) + '.';; child += "#.") {
    const auto first = by_pattern_.lower_bound(child);
    if (first == by_pattern_.end() || !first->first.starts_with(child)) return;
    if (!into.insert(std::string_view(first->first).substr(0, child.size())).second) return;
  }
}

// All nodes that the words so far lead to advance together, so none is visited twice for one word.
void BindingIndex::match_topic(std::span<const std::string> keys, Matches& matches) const {
  Nodes ends;
  for (const std::string_view key : keys) {
    take_group(by_key_, key, matches.found);
    Nodes nodes{""};
    enter_child("", "#", nodes);
    for (std::size_t from = 0; !key.empty() && from <= key.size() && !nodes.empty();) {
      const std::string_view word = key.substr(from, key.find('.', from) - from);
      from += word.size() + 1;
      matches.steps += nodes.size();
      for (const std::string_view node : std::exchange(nodes, {})) {
        if (node == "#." || node.ends_with(".#.")) nodes.insert(node);  // It takes one more word.
        enter_child(node, word, nodes);
        enter_child(node, "*", nodes);
      }
    }
    ends.merge(nodes);
  }
  for (const std::string_view node : ends) take_group(by_pattern_, node, matches.found);
}

void BindingIndex::match_headers(const Table& headers, Matches& matches) const {
  const std::vector<Table::Field> fields = headers.fields();
  const std::map<std::string, Value> by_name(fields.begin(), fields.end());
  std::vector<const Binding*> candidates;
  take_group(by_header_, kNoHeader, candidates);
  for (const auto& [name, value] : by_name) {
    take_group(by_header_, hash_of_header(name, value), candidates);
    take_group(by_header_, hash_of_header(name, Value()), candidates);  // Any value will do.
  }
  matches.steps += fields.size() + candidates.size();
  for (const Binding* binding : candidates) {
    if (HeaderCondition(binding->arguments).is_met_by(by_name)) matches.found.push_back(binding);
  }
}

}  // namespace baton::amqp
