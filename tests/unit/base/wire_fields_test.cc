// The rules by which BATON_FIELD converts each type of member.
#include "common/base/wire/wire_fields.h"

#include <cstdint>
#include <string>
#include <vector>

#include "proto/center.pb.h"

#include "common/base/wire/wire_catalog.h"
#include "common/base/wire/wire_ledger.h"
#include "tests/support/catch.h"

namespace baton::wire_fields_test {
namespace {

TEST_CASE("an optional member is written when it is set, even to zero or an empty string") {
  v1::CatalogItem deleted;
  to_wire(CatalogItem{.name = "a"}, &deleted);
  CHECK_FALSE(deleted.has_value());
  CHECK_FALSE(from_wire<CatalogItem>(deleted).value.has_value());

  v1::CatalogItem empty;
  to_wire(CatalogItem{.name = "a", .value = ""}, &empty);
  CHECK(empty.has_value());
  CHECK(from_wire<CatalogItem>(empty).value == std::string());

  v1::Operation nack;
  to_wire(Operation{.delay = Millis(0)}, &nack);
  CHECK(nack.has_delay_ms());
  CHECK(from_wire<Operation>(nack).delay == Millis(0));
}

TEST_CASE("a sub-message whose member is not optional is written even if it is empty") {
  v1::AttachSession wire;
  to_wire(AttachSession{}, &wire);
  CHECK(wire.has_session());
  CHECK_FALSE(wire.has_agent());
}

TEST_CASE("reading replaces a member's default value with the zero of an absent field") {
  CHECK(AgentProfile().slots == 1);
  CHECK(from_wire<AgentProfile>(v1::AgentProfile()).slots == 0);
}

TEST_CASE("a duration or an enum that is too large is read as a value that validation refuses") {
  v1::Operation wire;
  wire.set_time_limit_ms(UINT64_MAX);
  wire.set_kind(static_cast<v1::OperationKind>(256 + v1::ACK));
  const auto operation = from_wire<Operation>(wire);
  CHECK(operation.time_limit == Millis(kWireMillisMax));
  CHECK(static_cast<int>(operation.kind) == 255);
}

TEST_CASE("vectors of ids, strings and structs keep their order") {
  v1::Attach attach;
  to_wire(AttachSession{.session = {},
                        .conn_epoch = {},
                        .held = {Token(9), Token(7)},
                        .consumer = {},
                        .agent = AgentProfile{.types = {"b", "", "a"}}},
          &attach);
  CHECK(attach.held(0) == 9);
  const auto read = from_wire<AttachSession>(attach);
  CHECK(read.held == std::vector{Token(9), Token(7)});
  CHECK(read.agent == AgentProfile{.types = {"b", "", "a"}});

  const std::vector<Signal> signals{{"z", "1"}, {"y", "2"}};
  v1::Delivery delivery;
  to_wire(signals, delivery.mutable_signal());
  CHECK(delivery.signal(0).name() == "z");
  CHECK(from_wire<std::vector<Signal>>(delivery.signal()) == signals);
}

}  // namespace
}  // namespace baton::wire_fields_test
