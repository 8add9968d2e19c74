// BindingIndex: the bindings of one exchange, arranged so that a message finds those that match
// without a look at the others. Does no I/O.
//
// A binding may arrive before its exchange, so it is indexed for every type of exchange.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "proto/exchanges.pb.h"

#include "common/base/catalog_values.h"
#include "gateway/amqp/wire/fields.h"

namespace baton::amqp {

struct Binding {
  std::string item;
  CatalogVersion version = 0;
  v1::StoredBinding stored;
  Table arguments;
};
// By item, so that the order is the same in every run.
using Bindings = std::map<std::string_view, const Binding*>;

class BindingIndex {
 public:
  // A binding may be in `found` twice, and their order means nothing.
  struct Matches {
    std::vector<const Binding*> found;
    std::size_t steps = 0;  // how many bindings and nodes of the trie were looked at
  };

  // The binding must stay where it is until it is removed.
  void add(const Binding& binding);
  void remove(const Binding& binding);

  [[nodiscard]] const Bindings& all() const { return all_; }
  // REQUIRES for the first two: the routing keys are distinct.
  void match_direct(std::span<const std::string> keys, Matches& matches) const;
  void match_topic(std::span<const std::string> keys, Matches& matches) const;
  void match_headers(const Table& headers, Matches& matches) const;

 private:
  using Group = std::set<const Binding*>;
  // A node of the trie is the words that lead to it, each followed by a dot.
  using Nodes = std::set<std::string_view>;

  void enter_child(std::string_view node, std::string_view word, Nodes& into) const;

  Bindings all_;
  std::map<std::string, Group, std::less<>> by_key_;
  // The keys with wildcards, each followed by a dot. A sorted map serves as a trie of their words: a
  // node exists if some key begins with it. So a key of many words takes no more memory than its bytes.
  std::map<std::string, Group, std::less<>> by_pattern_;
  // By the hash of a header that a message needs in order to match.
  std::map<std::uint64_t, Group> by_header_;
};

}  // namespace baton::amqp
