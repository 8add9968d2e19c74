// The producer's window of sequence numbers.
#include "client/producer/producer_window.h"

#include <numeric>
#include <vector>

#include "tests/support/catch.h"

namespace baton::client {
namespace {

// A window in which each item equals its sequence number.
struct FilledWindow : ProducerWindow<int> {
  explicit FilledWindow(std::size_t count) : items(count) {
    std::iota(items.begin(), items.end(), 1);
    for (int& item : items) add(item);
  }
  std::vector<int> items;
};

TEST_CASE("the producer's window numbers its items from 1 and finds only those") {
  const FilledWindow window(2);
  CHECK(window.next_seq() == 3);
  CHECK(window.find(0) == nullptr);
  CHECK(window.find(1) == &window.items.front());
  CHECK(window.find(2) == &window.items.back());
  CHECK(window.find(3) == nullptr);
  CHECK_FALSE(window.in_flight(0));
  CHECK(window.in_flight(1));
}

TEST_CASE("a full window has room again only when its oldest number is resolved") {
  CHECK_FALSE(FilledWindow(kProducerWindow - 1).full());
  FilledWindow window(kProducerWindow);
  window.resolve(2);
  CHECK(window.find(2) == nullptr);
  CHECK(window.full());
  CHECK(window.resolved_below() == 1);

  window.resolve(1);
  CHECK_FALSE(window.full());
  CHECK(window.resolved_below() == 3);
}

TEST_CASE("marked numbers are resent once each, lowest first") {
  FilledWindow window(4);
  window.resolve(1);
  window.mark_for_resend(4);
  window.mark_for_resend(2);
  window.mark_for_resend(4);
  CHECK_FALSE(window.in_flight(2));

  std::vector<int> resent;
  for (; window.has_resends(); window.pop_resend()) resent.push_back(window.next_resend());
  CHECK(resent == std::vector<int>{2, 4});
  CHECK(window.in_flight(2));
}

TEST_CASE("a resolved number is neither resent nor assigned again") {
  FilledWindow window(1);
  window.mark_for_resend(1);
  window.resolve(1);
  CHECK(window.empty());
  CHECK_FALSE(window.has_resends());
  CHECK(window.next_seq() == 2);
}

}  // namespace
}  // namespace baton::client
