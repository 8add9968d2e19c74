// TokenMap: a value for each held token, in the order of the tokens. Values keep their address.
//
// Claims mostly come, start and end in that order. Each step then takes constant time, and none
// allocates.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "client/consumer/slots.h"
#include "common/base/check.h"
#include "common/base/ids.h"

namespace baton::client {

template <class Value>
class TokenMap {
 public:
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] bool empty() const { return size_ == 0; }

  // REQUIRES: the token is absent.
  Value& add(Token token, Value&& value) {
    if (index_.size() > 2 * size_)
      std::erase_if(index_, [](const Entry& old) { return !old.slot; });
    const std::size_t at = position(token);
    if (!is_at(at, token))
      index_.insert(index_.begin() + static_cast<std::ptrdiff_t>(at), Entry{token, nullptr});
    BATON_CHECK(index_[at].slot == nullptr);
    index_[at].slot = slots_.add(std::move(value));
    ++size_;
    return **index_[at].slot;
  }

  void erase(Token token) {
    const std::size_t at = position(token);
    if (!is_at(at, token) || !index_[at].slot) return;
    slots_.remove(std::exchange(index_[at].slot, nullptr));
    --size_;
  }

  // Returns null if the token is absent.
  [[nodiscard]] Value* find(Token token) const {
    const std::size_t at = position(token);
    return is_at(at, token) && index_[at].slot ? &**index_[at].slot : nullptr;
  }
  // REQUIRES: the token is present.
  [[nodiscard]] Value& at(Token token) const {
    Value* value = find(token);
    BATON_CHECK(value != nullptr);
    return *value;
  }

  // Returns a list of all tokens and their values.
  [[nodiscard]] std::vector<std::pair<Token, Value&>> items() const {
    std::vector<std::pair<Token, Value&>> items;
    items.reserve(size_);
    for (const Entry& entry : index_) {
      if (entry.slot) items.emplace_back(entry.token, **entry.slot);
    }
    return items;
  }

 private:
  struct Entry {
    Token token;
    typename Slots<Value>::Slot* slot;  // null once erased
  };

  [[nodiscard]] bool is_at(std::size_t at, Token token) const {
    return at < index_.size() && index_[at].token == token;
  }
  // Returns where the token is or belongs.
  [[nodiscard]] std::size_t position(Token token) const {
    if (is_at(last_, token)) return last_;
    if (is_at(last_ + 1, token)) return ++last_;
    if (index_.empty() || index_.back().token < token) return index_.size();
    last_ = static_cast<std::size_t>(std::ranges::lower_bound(index_, token, {}, &Entry::token) -
                                     index_.begin());
    return last_;
  }

  Slots<Value> slots_;
  std::vector<Entry> index_;  // sorted by token
  std::size_t size_ = 0;
  mutable std::size_t last_ = 0;  // where the last search ended
};

}  // namespace baton::client
