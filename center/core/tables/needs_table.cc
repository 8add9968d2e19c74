#include "center/core/tables/needs_table.h"

#include <algorithm>
#include <span>
#include <utility>

#include "common/base/text/plain_text.h"

namespace baton::center {
namespace {

char folded_letter(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

std::vector<std::string> folded_set(const std::vector<std::string>& given) {
  std::vector<std::string> words(given.size());
  std::ranges::transform(given, words.begin(), lower_case);
  std::sort(words.begin(), words.end());
  words.erase(std::unique(words.begin(), words.end()), words.end());
  return words;
}

bool has_word(const std::vector<std::string>& words, const std::string& folded) {
  return std::ranges::any_of(words, [&](const std::string& word) {
    return std::ranges::equal(word, folded, {}, folded_letter);
  });
}

// A key is the type and then the labels, each after its length. Sorted keys thus form a tree, in
// which a further label leads to a child.
std::string key_part(const std::string& word) { return static_cast<char>(word.size()) + word; }

std::string needs_key(const Needs& needs) {
  std::string key = key_part(needs.type);
  for (const std::string& label : needs.labels) key += key_part(label);
  return key;
}

// Collects the needs whose key is `key` followed by any selection of `labels`.
void collect_needs(const PagedMap<std::string, std::uint32_t>& by_key, const std::string& key,
                   std::span<const std::string> labels, std::vector<std::uint32_t>& numbers) {
  auto at = by_key.lower_bound(key);
  if (!at.done() && at->first == key) {
    numbers.push_back(at->second);
    ++at;
  }
  if (at.done() || !at->first.starts_with(key)) return;
  for (std::size_t i = 0; i < labels.size(); ++i)
    collect_needs(by_key, key + key_part(labels[i]), labels.subspan(i + 1), numbers);
}

}  // namespace

bool Needs::type_is_in(const AgentProfile& profile) const { return has_word(profile.types, type); }

bool Needs::are_met_by(const AgentProfile& profile) const {
  const auto has = [&](const std::string& label) { return has_word(profile.labels, label); };
  return type_is_in(profile) && std::ranges::all_of(labels, has);
}

std::uint32_t NeedsTable::use(const std::string& type, const std::vector<std::string>& labels) {
  if (type.empty() && labels.empty()) return kNone;
  Needs needs{lower_case(type), folded_set(labels), 1};
  const std::string key = needs_key(needs);
  if (const std::uint32_t* known = by_key_.find(key)) {
    ++needs_.edit(*known - 1).titles;
    return *known;
  }
  const std::uint32_t number = needs_.add(std::move(needs)) + 1;
  by_key_.insert(key, number);
  text_bytes_ += 2 * key.size();
  return number;
}

void NeedsTable::release(std::uint32_t number) {
  if (number == kNone || --needs_.edit(number - 1).titles > 0) return;
  const std::string key = needs_key(needs_[number - 1]);
  by_key_.erase(key);
  text_bytes_ -= 2 * key.size();
  needs_.remove(number - 1);
}

std::vector<std::uint32_t> NeedsTable::met_by(const AgentProfile& profile) const {
  std::vector<std::uint32_t> numbers;
  const std::vector<std::string> labels = folded_set(profile.labels);
  for (const std::string& type : profile.types)
    collect_needs(by_key_, key_part(lower_case(type)), labels, numbers);
  return numbers;
}

}  // namespace baton::center
