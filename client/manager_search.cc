#include "client/manager_search.h"

#include <algorithm>
#include <utility>

#include "common/base/wire/wire_uuid.h"

namespace baton::client {
namespace {

// Less than a channel waits for one silent address, so that a search waits for at most one.
constexpr Duration kSearchMax = std::chrono::milliseconds(400);

}  // namespace

void shuffle(std::vector<Address>& addresses, Random& random) {
  for (std::size_t left = addresses.size(); left > 1; --left)
    std::swap(addresses[left - 1], addresses[random.below(left)]);
}

std::optional<Address> ManagerSearch::next() {
  if (origin_ && !is_returning_) {
    is_returning_ = candidates_.empty() || loop_.now() >= search_until_;
    if (is_returning_) return origin_;
    Address best = std::move(candidates_.front());
    candidates_.erase(candidates_.begin());
    return best;
  }
  if (std::exchange(is_lists_turn_, false) || known_.learnt.empty()) return std::nullopt;
  is_lists_turn_ = true;
  return known_.learnt[random_.below(known_.learnt.size())];
}

bool ManagerSearch::stays_at(const Address& address, const v1::HelloOk& hello) {
  if (!is_given(address) && baton::from_wire(hello.cluster()) != known_.cluster) return false;
  known_.learns |= hello.draining();
  if (!known_.learns) return true;
  learn(address, hello);
  if (origin_) {
    if (!is_returning_ && (hello.draining() || hello.shard() == 0)) return false;
    // If the search has failed, the learnt addresses should not delay the next connection either.
    is_lists_turn_ = address == origin_;
    origin_.reset();
    return true;
  }
  candidates_ = candidates(address, hello);
  if (candidates_.empty()) return true;
  origin_ = address;
  is_returning_ = false;
  search_until_ = loop_.now() + kSearchMax;
  return false;
}

bool ManagerSearch::is_given(const Address& address) const {
  return std::ranges::count(given_, address) > 0;
}

void ManagerSearch::learn(const Address& reached, const v1::HelloOk& hello) {
  if (hello.manager_size() < 2) return;  // It may not have heard of the others yet.
  known_.cluster = baton::from_wire(hello.cluster());
  known_.learnt.clear();
  if (!is_given(reached)) known_.learnt.push_back(reached);
  for (int i = 1; i < hello.manager_size(); ++i) {
    const Result<Address> other = parse_center_address(hello.manager(i));
    if (!other.ok() || is_given(other.value())) continue;
    // Another machine's loopback address would lead to this machine.
    if (reached.is_loopback() || !other.value().is_loopback())
      known_.learnt.push_back(other.value());
  }
}

std::vector<Address> ManagerSearch::candidates(const Address& reached, const v1::HelloOk& hello) {
  std::vector<Address> found = known_.learnt;
  shuffle(found, random_);
  if (hello.draining()) {
    found.insert(found.begin(), given_.begin(), given_.end());
    if (known_.spreads) shuffle(found, random_);
    std::erase(found, reached);
    return found;
  }
  // The given managers get their share, and the client has chosen among those already.
  const auto all = static_cast<std::uint64_t>(std::max(hello.manager_size(), 1));
  if (!known_.spreads || !is_given(reached) || random_.below(all) < given_.size()) return {};
  return found;
}

}  // namespace baton::client
