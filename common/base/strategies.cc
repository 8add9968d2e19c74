#include "common/base/strategies.h"

#include <algorithm>
#include <array>

#include "common/base/text/plain_text.h"

namespace baton {
namespace {

// All contenders are equal, so they take turns.
class RoundRobin final : public Ranking {
 public:
  [[nodiscard]] std::uint64_t rank(const Contender&) const override { return 0; }
};

class RandomChoice final : public Ranking {
 public:
  [[nodiscard]] std::uint64_t rank(const Contender& contender) const override {
    return contender.dice;
  }
};

// Load is the percentage of slots in use plus that of CPU or memory, whichever is higher. The first
// part rises with every grant, which spreads a burst that arrives between two heartbeats.
class LeastLoad final : public Ranking {
 public:
  [[nodiscard]] std::uint64_t rank(const Contender& contender) const override {
    return std::uint64_t{100} * contender.claims / contender.slots +
           std::max(contender.load.cpu_percent, contender.load.memory_percent);
  }
};

template <class Class>
constexpr Class kRanking{};

// The position of a strategy is stored and sent, so append new ones.
constexpr std::array kStrategies = {
    NamedStrategy{"round-robin", &kRanking<RoundRobin>},
    NamedStrategy{"random", &kRanking<RandomChoice>},
    NamedStrategy{"least-load", &kRanking<LeastLoad>},
};

}  // namespace

std::span<const NamedStrategy> strategies() { return kStrategies; }

std::string plain_strategy_name(std::string_view typed) {
  std::string name = lower_case(typed);
  std::erase_if(name, [](char c) { return c == '-' || c == '_'; });
  return name;
}

}  // namespace baton
