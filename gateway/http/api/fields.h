// Fields: the named values of a request, from its query or its body.
//
// Every value is kept as text, so a number may come as a string and a list as "a,b". A handler
// reads each field that it knows and then calls check(), which reports the first invalid value or
// unknown field.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/ids.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::http {

struct Field {
  std::string name;
  std::string text;   // the content of a string, or the JSON of any other value
  bool json = false;  // the value was not a string
  bool asked = false;
  bool listed = false;    // a form had the name several times, or with an index
  bool replaced = false;  // half of a surrogate pair became U+FFFD
};

// "3", and what languages with only floats make of whole numbers: "3.0", "1.0E7".
std::optional<std::uint64_t> parse_typed_count(std::string_view text);
// These add to the common grammar what JSON and URLs bring: a duration may be a number of seconds,
// a size may be any count, and the "+" of a time's offset may be a space.
Result<Millis> parse_typed_duration(std::string_view text);
Result<std::uint64_t> parse_typed_size(std::string_view text);
Result<WallTime> parse_typed_time(std::string_view text);

class Fields {
 public:
  using Name = std::string_view;  // outlives the fields
  static constexpr std::size_t kMax = 64;
  // The highest whole number that JavaScript can count to.
  static constexpr std::uint64_t kExactNumberMax = (std::uint64_t{1} << 53) - 1;

  Fields() = default;
  explicit Fields(std::vector<Field> fields) : fields_(std::move(fields)) {}

  [[nodiscard]] bool has(Name name) const {
    return std::ranges::find(fields_, name, &Field::name) != fields_.end();
  }
  // Lists a missing field among the known ones, as reading it would.
  void allow(Name name) { known_.at(known_count_++) = name; }

  // These return null or nullopt if the field is missing or null.
  Field* find(Name name, bool as_list = false);
  std::optional<std::string> text(Name name);
  // Refuses an empty value: it usually comes from an unset variable and must not mean "all" or
  // "none".
  std::optional<std::string> word(Name name);
  std::optional<std::string> bytes(Name name, Name base64_name);
  std::optional<std::uint32_t> number(Name name, std::uint32_t min, std::uint32_t max);
  std::optional<std::uint64_t> long_number(Name name, std::uint64_t min, std::uint64_t max);
  std::optional<std::uint32_t> rounded(Name name, std::uint32_t max);  // 33.3 is 33
  std::optional<bool> flag(Name name);
  std::optional<Millis> duration(Name name, Millis max);
  std::optional<WallTime> time(Name name);
  // Returns the index of the value in `words`, ignoring letter case.
  std::optional<std::size_t> choice(Name name, std::span<const std::string_view> words);
  std::vector<std::string> list(Name name, std::size_t max);
  // Reads a JSON list of strings of up to 200 bytes, which unlike list() may contain commas and brackets.
  std::vector<std::string> texts(Name name, std::size_t max);
  std::optional<std::string> queue(Name name = "queue");
  std::string cursor();
  TaskId task(Name name);
  Token token();
  std::vector<TaskId> tasks(Name name, std::size_t max);

  // Notes that the value of `name` is wrong, unless `status` is ok.
  void judge(Name name, const Status& status);
  // Notes the sentence as an error, unless the condition holds.
  void require(bool condition, std::string_view sentence);
  // Refuses a field that a shared reader has asked for, and no longer lists it among the known ones.
  void withdraw(Name name, std::string_view reason);
  template <class T>
  std::optional<T> judged(Name name, Result<T> value) {
    judge(name, value.status());
    return value.ok() ? std::optional(std::move(value).value()) : std::nullopt;
  }

  Status check() const;
  [[nodiscard]] bool empty() const { return fields_.empty(); }
  [[nodiscard]] bool came_as_json(Name name) const;

 private:
  [[nodiscard]] Status unknown(const std::string& name) const;

  std::vector<Field> fields_;
  std::array<Name, kMax> known_;
  std::size_t known_count_ = 0;
  Status first_error_;
};

Result<Token> parse_token(std::string_view text);

}  // namespace baton::http
