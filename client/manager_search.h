// ManagerSearch: leads one channel of a client to managers whose addresses it was not given.
//
// A client keeps to its own list, unless it spreads or has met a draining manager. A search then begins
// at a manager's HELLO_OK, which names the others. Their addresses may be useless to this client, as
// behind a proxy, so a search is short and ends where it began. After any failure, the listed and the
// learnt addresses take turns.
#pragma once

#include <optional>
#include <vector>

#include "common/base/ids.h"
#include "common/net/channel.h"

namespace baton::client {

// What the searches of one client share.
struct KnownManagers {
  bool spreads = false;
  bool learns = false;
  std::vector<Address> learnt = {};
  Uuid cluster = {};  // that of the learnt managers
};

class ManagerSearch final : public Detours {
 public:
  // The referenced objects must outlive the channel's attempts.
  ManagerSearch(const Loop& loop, Random& random, const std::vector<Address>& given,
                KnownManagers& known)
      : loop_(loop), random_(random), given_(given), known_(known) {}

  [[nodiscard]] bool knows_others() const override { return !known_.learnt.empty(); }
  std::optional<Address> next() override;
  bool stays_at(const Address& address, const v1::HelloOk& hello) override;

 private:
  [[nodiscard]] bool is_given(const Address& address) const;
  void learn(const Address& reached, const v1::HelloOk& hello);
  // Returns the managers to try instead of the one that was reached, the best one first.
  std::vector<Address> candidates(const Address& reached, const v1::HelloOk& hello);

  const Loop& loop_;
  Random& random_;
  const std::vector<Address>& given_;
  KnownManagers& known_;
  std::vector<Address> candidates_;
  std::optional<Address> origin_;  // where the current search began
  bool is_returning_ = false;      // to the origin
  MonoTime search_until_{};
  bool is_lists_turn_ = true;
};

void shuffle(std::vector<Address>& addresses, Random& random);

}  // namespace baton::client
