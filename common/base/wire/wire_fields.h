// Converts a struct to and from its protobuf message by one list of fields, which serves both
// directions:
//
//   void map_fields(auto& wire, Is<Mark> auto& mark) {
//     BATON_FIELD(item, mark.item);
//     BATON_FIELD(version, mark.version);
//   }
//
// With this list, from_wire<Mark>(message) and to_wire(mark, &message) work, and a Mark can be a
// member in other lists. Put the list into the namespace of the struct, where the compiler looks for
// it. The member's type chooses the conversion at compile time, so the list costs what calls of the
// message's accessors would cost. Everything is a template, so common/base does not depend on protobuf.
//
// Readers do not validate. Writers expect an empty message.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/base/wire/wire_uuid.h"

// Copies between the field `name` of the message `wire` and `member`, in the direction of the current
// call. This is a macro because protobuf names its accessors after the field.
//
// A field with presence needs a std::optional member. Any other sub-message is always written, even
// if it is empty.
#define BATON_FIELD(name, member)                                                      \
  do {                                                                                 \
    if constexpr (!kIsReading<decltype(wire)>) {                                       \
      if (const auto* written = wire_detail::value_to_write(member)) {                 \
        if constexpr (wire_detail::kHasSetter<decltype(wire.name())>) {                \
          wire.set_##name(wire_detail::to_field<decltype(wire.name())>(*written));     \
        } else {                                                                       \
          ::baton::to_wire(*written, wire.mutable_##name());                           \
        }                                                                              \
      }                                                                                \
    } else if constexpr (wire_detail::kIsOptional<decltype(member)>) {                 \
      if (wire.has_##name()) wire_detail::read_field(wire.name(), (member).emplace()); \
    } else {                                                                           \
      wire_detail::read_field(wire.name(), member);                                    \
    }                                                                                  \
  } while (false)

namespace baton {

// Matches `Struct` and the structs derived from it, whether they are const or not. Each call of
// map_fields() tests every list, so std::is_base_of would make the compiler instantiate thousands of
// classes; the builtin behind it instantiates none.
template <class Value, class Struct>
concept Is = __is_base_of(Struct, Value);

// Tells a list its direction: a const message is read, and any other message is written.
template <class Wire>
inline constexpr bool kIsReading = std::is_const_v<std::remove_reference_t<Wire>>;

// Larger than every limit, but small enough to rule out overflow.
inline constexpr std::uint64_t kWireMillisMax = std::uint64_t{1} << 50;

inline Millis millis_from_wire(std::uint64_t ms) {
  return Millis(static_cast<std::int64_t>(std::min(ms, kWireMillisMax)));
}
// Converts to a one-byte enum. An out-of-range number becomes 255, which is never valid.
template <class Enum>
Enum enum_from_wire(int number) {
  return static_cast<Enum>(number < 0 || number > 255 ? 255 : number);
}

namespace wire_detail {

template <class Value>
inline constexpr bool kIsOptional = false;
template <class Value>
inline constexpr bool kIsOptional<std::optional<Value>> = true;

// Numbers, enums and strings have a setter. Sub-messages and repeated fields are filled in place.
template <class Field>
inline constexpr bool kHasSetter =
    std::is_scalar_v<Field> || std::is_same_v<std::remove_cvref_t<Field>, std::string>;

template <class Field, class Value>
void read_field(const Field& field, Value& value) {
  if constexpr (std::is_enum_v<Value>) {
    value = enum_from_wire<Value>(field);
  } else if constexpr (std::is_same_v<Value, Millis> && std::is_same_v<Field, std::uint64_t>) {
    value = millis_from_wire(field);
  } else if constexpr (std::is_arithmetic_v<Field>) {
    value = Value{field};  // A number, an id or a time. The braces refuse a narrower type.
  } else if constexpr (Is<Value, Uuid>) {
    value = Value(from_wire(field));
  } else {
    map_fields(field, value);
  }
}

// Most strings are empty, and clearing takes fewer instructions than assigning.
inline void read_field(const std::string& field, std::string& value) {
  if (field.empty()) return value.clear();
  value = field;
}

template <class Repeated, class Value>
void read_field(const Repeated& field, std::vector<Value>& values) {
  if constexpr (std::is_same_v<typename Repeated::value_type, Value>) {
    values.assign(field.begin(), field.end());
  } else {
    values.reserve(static_cast<std::size_t>(field.size()));
    for (const auto& item : field) read_field(item, values.emplace_back());
  }
}

// Returns null if the field stays unset. Setting a string allocates, even if the string is empty.
template <class Value>
const Value* value_to_write(const Value& value) {
  return &value;
}
template <class Value>
const Value* value_to_write(const std::optional<Value>& value) {
  return value ? &*value : nullptr;
}
inline const std::string* value_to_write(const std::string& value) {
  return value.empty() ? nullptr : &value;
}
template <class Value>
const std::vector<Value>* value_to_write(const std::vector<Value>& values) {
  return values.empty() ? nullptr : &values;
}

// Returns the argument for the setter of a field whose getter returns `Field`.
template <class Field, class Value>
Field to_field(const Value& value) {
  if constexpr (std::is_enum_v<Value>) {
    return static_cast<Field>(value);
  } else if constexpr (std::is_same_v<Value, Millis>) {
    return static_cast<Field>(value.count());
  } else if constexpr (std::is_same_v<Value, WallTime>) {
    return value.ms;
  } else if constexpr (kHasSetter<Value>) {
    return value;  // NOLINT(bugprone-return-const-ref-from-parameter): a member outlives the call
  } else {
    return value.value();  // An id.
  }
}

}  // namespace wire_detail

// Reads a message into a struct that has a list, or a repeated field into a vector.
template <class Value, class Field>
Value from_wire(const Field& wire) {
  Value value{};
  wire_detail::read_field(wire, value);
  return value;
}

template <class Value, class Message>
  requires requires(Message& wire, const Value& value) { map_fields(wire, value); }
void to_wire(const Value& value, Message* out) {
  map_fields(*out, value);
}

template <class Value, class Repeated>
void to_wire(const std::vector<Value>& values, Repeated* out) {
  using Field = typename Repeated::value_type;
  out->Reserve(static_cast<int>(values.size()));
  for (const Value& value : values) {
    if constexpr (wire_detail::kHasSetter<Field>) {
      *out->Add() = wire_detail::to_field<Field>(value);
    } else {
      to_wire(value, out->Add());
    }
  }
}

}  // namespace baton
