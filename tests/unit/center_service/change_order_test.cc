// Which copies of an operator's requests ChangeOrder admits.
#include "center/service/change_order.h"

#include "tests/support/catch.h"

namespace baton::center::change_order_test {
namespace {

struct Order : ChangeOrder {
  Order() { start(Term(1)); }
  bool admits(std::uint64_t copy, std::uint64_t heard, const Subjects& subjects) {
    v1::ChangeStamp stamp;
    stamp.set_copy(copy);
    stamp.set_revision(heard);
    return admit(stamp, subjects).ok();
  }
};

TEST_CASE("a copy is refused once one of its subjects has changed, and no other") {
  Order order;
  const std::uint64_t heard = order.revision();
  CHECK(order.admits(1, heard, {10, 11}));
  CHECK(order.admits(2, heard, {12}));
  CHECK_FALSE(order.admits(3, heard, {13, 11}));
  CHECK(order.admits(4, heard, {13}));
  CHECK(order.admits(5, order.revision(), {11}));
}

TEST_CASE("a manager may send a copy again until another has come") {
  Order order;
  const std::uint64_t heard = order.revision();
  CHECK(order.admits(1, heard, {10}));
  CHECK(order.admits(1, heard, {10}));
  CHECK(order.admits(2, order.revision(), {10}));
  CHECK_FALSE(order.admits(1, heard, {10}));
}

TEST_CASE("a change without a stamp is admitted, and is not undone by a late copy") {
  Order order;
  const std::uint64_t heard = order.revision();
  CHECK(order.admits(0, 0, {10}));
  CHECK_FALSE(order.admits(1, heard, {10}));
}

TEST_CASE("a revision of another term is refused") {
  Order order;
  const std::uint64_t first = order.revision();
  order.start(Term(3));
  const std::uint64_t third = order.revision();
  CHECK_FALSE(order.admits(1, first, {10}));
  order.start(Term(2));  // as after a restore
  CHECK_FALSE(order.admits(2, third, {10}));
}

TEST_CASE("a late copy is refused although its subject had to be forgotten") {
  Order order;
  const std::uint64_t heard = order.revision();
  for (std::uint64_t subject = 0; subject <= ChangeOrder::kSubjectsMax; ++subject)
    if (!order.admits(1, order.revision(), {subject})) FAIL(subject);
  CHECK_FALSE(order.admits(2, heard, {0}));
  CHECK(order.admits(2, order.revision(), {0}));
}

}  // namespace
}  // namespace baton::center::change_order_test
