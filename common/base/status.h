// Status and Result<T>: how every fallible call reports failure.
//
// A Status is an error code, a cause and a human-readable message. Callers act on the code and the
// cause, and only log or display the message. The codes match those of proto/error.proto.
#pragma once

#include <cstdint>
#include <memory>
#include <new>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>  // Users' programs may rely on getting it from here.

#include "common/base/check.h"
#include "common/base/error_cause.h"

namespace baton {

enum class ErrorCode : std::uint8_t {
  kOk = 0,
  kInvalidArgument = 1,
  kNotFound = 2,
  kConflict = 3,
  kClaimSuperseded = 4,
  kUnavailable = 5,
  kNotLeader = 6,
  kRetryLater = 7,
  kDeadlineExceeded = 8,
  kDenied = 9,
  kUnauthenticated = 10,
  kTooLarge = 11,
  kBadFrame = 12,
  kUnsupportedVersion = 13,
  kDataLoss = 14,
  kInternal = 15,
};

// Returns the code's name: "claim_superseded", "retry_later", ...
std::string_view to_string(ErrorCode code);

// Converts a wire value to a code. Unknown values become kInternal.
ErrorCode error_code_from_wire(int number);

// Returns true if the same request may succeed later.
bool is_retriable(ErrorCode code);

// Returns the exit code that the `baton` program uses for an error (see docs/reference/commands.md).
int exit_code(ErrorCode code);

class [[nodiscard]] Status {
 public:
  Status() = default;
  // Errors are rare. The attribute keeps the compiler from inlining the code that builds a message.
  [[gnu::cold]] Status(ErrorCode code, std::string message);
  [[gnu::cold]] Status(ErrorCode code, std::string message, ErrorCause cause);

  [[nodiscard]] bool ok() const { return code_ == ErrorCode::kOk; }
  [[nodiscard]] ErrorCode code() const { return code_; }
  [[nodiscard]] ErrorCause cause() const { return cause_; }
  [[nodiscard]] const std::string& message() const { return message_; }
  // These return a copy with the same cause. Use them to pass an error on.
  [[nodiscard]] Status with_prefix(const std::string& prefix) const;
  [[nodiscard]] Status with_code(ErrorCode code) const;
  // Returns text such as "claim_superseded: task 42 was claimed again", or "ok".
  [[nodiscard]] std::string to_string() const;

  // Ignores the cause, so that an error equals the Status that a program builds from code and message.
  friend bool operator==(const Status& a, const Status& b) {
    return a.code_ == b.code_ && a.message_ == b.message_;
  }

 private:
  ErrorCode code_ = ErrorCode::kOk;
  ErrorCause cause_ = ErrorCause::kOther;
  std::string message_;
};

// Holds a value, or the Status that says why there is none.
//
// It is a plain union because it is instantiated hundreds of times, and each std::variant would
// bring dozens of functions to compile.
template <class T>
class [[nodiscard]] Result {
 public:
  Result(T value) : value_(std::move(value)), ok_(true) {}
  Result(Status status) : status_(std::move(status)), ok_(false) {
    if (status_.ok()) [[unlikely]]
      check_failed(__FILE__, __LINE__, "a Result of an ok Status has no value");
  }
  Result(const Result& other)
    requires std::is_copy_constructible_v<T>
  {
    construct_from(other);
  }
  Result(Result&& other) noexcept(std::is_nothrow_move_constructible_v<T>) {
    construct_from(std::move(other));
  }
  Result& operator=(const Result& other)
    requires std::is_copy_constructible_v<T>
  {
    if (this != &other) replace_with(other);
    return *this;
  }
  Result& operator=(Result&& other) noexcept(std::is_nothrow_move_constructible_v<T>) {
    replace_with(std::move(other));
    return *this;
  }
  ~Result() { destroy(); }

  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] T& value() & {
    check_ok();
    return value_;
  }
  [[nodiscard]] const T& value() const& {
    check_ok();
    return value_;
  }
  [[nodiscard]] T value() && {
    check_ok();
    return std::move(value_);
  }
  [[nodiscard]] Status status() const {
    // Unlike the copy constructor, this one tells the compiler that errors are rare.
    return ok_ ? Status{} : Status(status_.code(), status_.message(), status_.cause());
  }

 private:
  void check_ok() const {
    if (!ok_) [[unlikely]]
      check_failed(__FILE__, __LINE__, "ok()");
  }

  template <class Other>
  void construct_from(Other&& other) {
    ok_ = other.ok_;
    if (ok_) {
      ::new (std::addressof(value_)) T(std::forward<Other>(other).value_);
    } else {
      ::new (&status_) Status(std::forward<Other>(other).status_);
    }
  }

  // If moving the value throws, this is left with an error.
  void replace_with(Result other) {
    struct Guard {
      ~Guard() {
        if (empty != nullptr) empty->construct_from(Result(Status(ErrorCode::kInternal, {})));
      }
      Result* empty;
    } guard{this};
    destroy();
    construct_from(std::move(other));
    guard.empty = nullptr;
  }

  void destroy() { ok_ ? value_.~T() : status_.~Status(); }

  union {
    std::remove_const_t<T> value_;
    Status status_;
  };
  bool ok_;
};

}  // namespace baton

// Internal macros. Version 0.1.0 exposed them, so they stay visible unless a program asks for a
// later version, as in find_package(baton 0.2).
#ifndef BATON_WITHOUT_INNER_NAMES
#include "common/base/status_macros.h"
#endif
