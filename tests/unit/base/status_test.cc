#include "common/base/status.h"

#include <memory>
#include <stdexcept>
#include <type_traits>

#include "proto/error.pb.h"

#include "common/base/wire/wire_status.h"
#include "tests/support/catch.h"

using namespace baton;

TEST_CASE("every error code has the name and the number of the protocol") {
  const auto* names = v1::ErrorCode_descriptor();

  for (int i = 0; i < names->value_count(); ++i) {
    std::string name = names->value(i)->name();
    for (char& c : name) c = static_cast<char>(std::tolower(c));
    CHECK(to_string(error_code_from_wire(names->value(i)->number())) == name);
  }
  CHECK(names->value_count() == 16);
  CHECK(error_code_from_wire(16) == ErrorCode::kInternal);
  CHECK(error_code_from_wire(-1) == ErrorCode::kInternal);
}

TEST_CASE("a status prints its code and its message") {
  CHECK(Status().to_string() == "ok");
  CHECK(Status(ErrorCode::kRetryLater, "disk is full").to_string() == "retry_later: disk is full");
}

TEST_CASE("a result keeps its value or its error through copies, moves and assignments") {
  using Shared = Result<std::shared_ptr<int>>;
  const auto value = std::make_shared<int>(7);
  const Status error(ErrorCode::kNotFound, "a message that is long enough to be on the heap");
  const bool source_ok = GENERATE(true, false);
  const bool target_ok = GENERATE(true, false);
  {
    const Shared source = source_ok ? Shared(value) : Shared(error);
    Shared copied = target_ok ? Shared(value) : Shared(Status(ErrorCode::kDenied, error.message()));
    Shared moved = copied;

    copied = source;
    copied = std::as_const(copied);
    moved = Shared(source);

    for (const Shared* result : {&copied, &moved}) {
      CHECK(result->status() == (source_ok ? Status() : error));
      if (source_ok) CHECK(result->value() == value);
    }
    CHECK(value.use_count() == (source_ok ? 4 : 1));
  }
  CHECK(value.use_count() == 1);
}

TEST_CASE("a result can be copied only if its value can") {
  struct Unique {
    Result<std::unique_ptr<int>> result;
  };
  STATIC_REQUIRE(!std::is_copy_constructible_v<Unique>);
  STATIC_REQUIRE(!std::is_copy_assignable_v<Unique>);
  STATIC_REQUIRE(std::is_nothrow_move_constructible_v<Unique>);
  STATIC_REQUIRE(std::is_nothrow_move_assignable_v<Unique>);
}

TEST_CASE("a result has an error after an assignment that threw halfway") {
  struct Fragile {
    explicit Fragile(int* left) : copies_left(left) {}
    Fragile(const Fragile& other) : copies_left(other.copies_left) {
      if (--*copies_left < 0) throw std::runtime_error("no more copies");
    }
    int* copies_left;
  };
  int copies_left = 10;
  const Result<Fragile> source = Fragile(&copies_left);
  Result<Fragile> target = source;

  copies_left = 1;
  CHECK_THROWS_AS(target = source, std::runtime_error);

  CHECK(target.status().code() == ErrorCode::kInternal);
}

TEST_CASE("every cause that a daemon sends has the name and the number of the protocol") {
  const auto* names = v1::ErrorCause_descriptor();

  for (int i = 1; i < names->value_count(); ++i) {
    const ErrorCause cause = error_cause_from_wire(names->value(i)->number(), "");
    std::string name = "CAUSE_" + std::string(to_string(cause));
    for (char& c : name) c = static_cast<char>(std::toupper(c));
    CHECK(name == names->value(i)->name());
  }
}

TEST_CASE("a cause is derived from the message only if an older daemon has sent none") {
  const Status misleading(ErrorCode::kInvalidArgument, "'nearly full' is not a duration");
  v1::Error sent;
  set_status(misleading, &sent);
  CHECK(status_from_wire(sent).cause() == ErrorCause::kOther);

  sent.clear_cause();
  CHECK(status_from_wire(sent).cause() == ErrorCause::kDiskFull);
  CHECK(error_cause_from_wire(0, "no such task") == ErrorCause::kOther);
}

TEST_CASE("a cause of a newer release, or of the sender's own process, arrives as 'other'") {
  CHECK(error_cause_from_wire(99, "nearly full") == ErrorCause::kOther);

  v1::Error sent;
  set_status({ErrorCode::kDenied, "drained", ErrorCause::kDrained}, &sent);
  CHECK(sent.cause() == v1::CAUSE_OTHER);
  CHECK(to_string(ErrorCause::kDrained) == "other");
}

TEST_CASE("an error keeps its cause while it is passed on") {
  const Status full(ErrorCode::kRetryLater, "no room", ErrorCause::kDiskFull);
  const Status passed =
      Result<int>(full).status().with_prefix("manager a: ").with_code(ErrorCode::kUnavailable);

  CHECK(passed.to_string() == "unavailable: manager a: no room");
  CHECK(passed.cause() == ErrorCause::kDiskFull);
}
