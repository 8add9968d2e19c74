// SnapshotWriter and SnapshotReader: encode and decode the fields that snapshot_fields.h lists.
#pragma once

#include <array>
#include <concepts>
#include <cstdint>
#include <string>
#include <tuple>
#include <type_traits>
#include <utility>
#include <vector>

#include "center/core/tables/task_value.h"
#include "common/base/bytes.h"
#include "common/base/ids.h"
#include "common/base/time.h"
#include "common/compat/feature_level.h"

namespace baton::center {

template <class T>
concept SnapshotNumber = std::unsigned_integral<T> || std::is_enum_v<T>;

class SnapshotWriter {
 public:
  SnapshotWriter(std::string& out, FeatureLevel level) : out_(out), level_(level) {}

  // Returns true if the snapshot has the fields that were added at `level`.
  [[nodiscard]] bool since(FeatureLevel level) const { return level_ >= level; }
  [[nodiscard]] bool reads() const { return false; }

  // Writes the values in order. Whatever is not a plain value needs an overload of fields().
  void operator()(const auto&... values) { (put(values), ...); }
  // Writes one item. fields() also serves the reader, and changes nothing here.
  template <class... Parts>
  void write(const Parts&... parts) {
    fields(*this, const_cast<Parts&>(parts)...);
  }
  template <class T, class Each>
  void list(const std::vector<T>& items, Each&& each) {
    out_.varint(items.size());
    for (const T& item : items)
      each(*this, const_cast<T&>(item));  // `each` also serves the reader; it changes nothing here
  }

 private:
  template <SnapshotNumber T>
  void put(const T& value) {
    out_.varint(static_cast<std::uint64_t>(value));
  }
  void put(const std::int64_t& value) { out_.zigzag(value); }
  template <class Tag, class Rep>
  void put(const StrongId<Tag, Rep>& id) {
    out_.varint(id.value());
  }
  void put(const TaskId& id) { out_.varint(id.value()); }
  void put(const TaskValue& value) { out_.varint(value.bits()); }
  void put(const Uuid& id) { out_.uuid(id); }
  void put(const WallTime& time) { (*this)(time.ms); }
  void put(const Millis& span) { out_.zigzag(span.count()); }
  void put(const std::string& text) { out_.sized(text); }
  template <class T>
  void put(const T& value) {
    write(value);
  }

  ByteWriter out_;
  FeatureLevel level_;
};

class SnapshotReader {
 public:
  SnapshotReader(std::string_view in, FeatureLevel level) : in_(in), level_(level) {}

  [[nodiscard]] bool since(FeatureLevel level) const { return level_ >= level; }
  [[nodiscard]] bool reads() const { return true; }

  [[nodiscard]] bool ok() const { return in_.ok(); }
  [[nodiscard]] bool at_end() const { return in_.at_end(); }

  void operator()(auto&... values) { (get(values), ...); }
  // Reads one item, and returns its parts.
  template <class... Parts>
  std::tuple<Parts...> read() {
    std::tuple<Parts...> parts;
    std::apply([this](Parts&... each) { fields(*this, each...); }, parts);
    return parts;
  }
  template <class T, class Each>
  void list(std::vector<T>& items, Each&& each) {
    const std::uint64_t count = in_.varint_max(in_.remaining());  // at least 1 byte per item
    items.clear();
    for (std::uint64_t i = 0; i < count && in_.ok(); ++i) each(*this, items.emplace_back());
  }

 private:
  template <SnapshotNumber T>
  void get(T& value) {
    if constexpr (std::is_same_v<T, bool>) {
      value = in_.varint_max(1) != 0;
    } else if constexpr (std::is_enum_v<T>) {
      value = static_cast<T>(
          in_.varint_max(static_cast<std::underlying_type_t<T>>(~std::underlying_type_t<T>{})));
    } else {
      value = static_cast<T>(in_.varint_max(static_cast<T>(~T{})));
    }
  }
  void get(std::int64_t& value) { value = in_.zigzag(); }
  template <class Tag, class Rep>
  void get(StrongId<Tag, Rep>& id) {
    id = StrongId<Tag, Rep>(static_cast<Rep>(in_.varint_max(static_cast<Rep>(~Rep{}))));
  }
  void get(TaskId& id) { id = TaskId(in_.varint()); }
  void get(TaskValue& value) {
    value = TaskValue::from_bits(static_cast<std::uint32_t>(in_.varint_max(~0U)));
  }
  void get(Uuid& id) { id = in_.uuid(); }
  void get(WallTime& time) { (*this)(time.ms); }
  void get(Millis& span) { span = Millis(in_.zigzag()); }
  void get(std::string& text) { text = std::string(in_.sized()); }
  void get(auto& value) { fields(*this, value); }

  ByteReader in_;
  FeatureLevel level_;
};

template <class Tag>
void fields(auto& ar, TaggedUuid<Tag>& id) {
  ar(static_cast<Uuid&>(id));
}

template <class First, class Second>
void fields(auto& ar, std::pair<First, Second>& pair) {
  ar(pair.first, pair.second);
}

// A vector is stored with its size, and an array without.
template <class T>
void fields(auto& ar, std::vector<T>& items) {
  ar.list(items, [](auto& a, T& item) { a(item); });
}
template <class T, std::size_t kSize>
void fields(auto& ar, std::array<T, kSize>& items) {
  for (T& item : items) ar(item);
}

// Most items are a key or slot, and then its value.
template <class Key, class Value>
void fields(auto& ar, Key& key, Value& value) {
  ar(key, value);
}

}  // namespace baton::center
