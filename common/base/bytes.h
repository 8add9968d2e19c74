// ByteWriter and ByteReader encode and decode all of Baton's binary formats.
//
// Numbers are little-endian. The `be` variants are big-endian, so that keys sort in numeric order.
// A varint stores 7 bits per byte, lowest first, in at most 10 bytes. A zigzag stores n as the
// varint 2n, or -2n - 1 if n is negative, so small numbers of either sign stay short. `sized` is a
// varint length followed by that many bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/base/ids.h"

namespace baton {

// Appends to a string, which must outlive the writer.
class ByteWriter {
 public:
  explicit ByteWriter(std::string& out) : out_(out) {}

  void u8(std::uint8_t value) { out_.push_back(static_cast<char>(value)); }
  void u16(std::uint16_t value) { little(value, 2); }
  void u32(std::uint32_t value) { little(value, 4); }
  void u64(std::uint64_t value) { little(value, 8); }
  void be32(std::uint32_t value) { big(value, 4); }
  void be64(std::uint64_t value) { big(value, 8); }

  void varint(std::uint64_t value) {
    while (value >= 0x80) {
      u8(static_cast<std::uint8_t>(value | 0x80));
      value >>= 7;
    }
    u8(static_cast<std::uint8_t>(value));
  }
  void zigzag(std::int64_t value) {
    varint((static_cast<std::uint64_t>(value) << 1) ^ static_cast<std::uint64_t>(value >> 63));
  }

  void bytes(std::string_view data) { out_.append(data); }
  void sized(std::string_view data) {
    varint(data.size());
    bytes(data);
  }
  void uuid(const Uuid& id) {
    u64(id.hi);
    u64(id.lo);
  }

 private:
  void little(std::uint64_t value, int width) {
    char buffer[8];
    for (int i = 0; i < width; ++i) buffer[i] = static_cast<char>(value >> (8 * i));
    out_.append(buffer, static_cast<std::size_t>(width));
  }
  void big(std::uint64_t value, int width) {
    char buffer[8];
    for (int i = 0; i < width; ++i) buffer[i] = static_cast<char>(value >> (8 * (width - 1 - i)));
    out_.append(buffer, static_cast<std::size_t>(width));
  }

  std::string& out_;
};

// Reads untrusted bytes, which must outlive the reader. Reading past the end or reading an overlong
// varint fails the reader permanently: ok() becomes false and later reads return 0 or an empty
// view. A caller can therefore read a whole structure and check once.
class ByteReader {
 public:
  explicit ByteReader(std::string_view in) : in_(in) {}

  [[nodiscard]] bool ok() const { return ok_; }
  // Returns true if all input was consumed without an error.
  [[nodiscard]] bool at_end() const { return ok_ && at_ == in_.size(); }
  [[nodiscard]] std::size_t remaining() const { return ok_ ? in_.size() - at_ : 0; }
  [[nodiscard]] std::size_t position() const { return at_; }
  // Marks the input as invalid.
  void fail() { ok_ = false; }

  std::uint8_t u8() { return static_cast<std::uint8_t>(little(1)); }
  std::uint16_t u16() { return static_cast<std::uint16_t>(little(2)); }
  std::uint32_t u32() { return static_cast<std::uint32_t>(little(4)); }
  std::uint64_t u64() { return little(8); }
  std::uint32_t be32() { return static_cast<std::uint32_t>(big(4)); }
  std::uint64_t be64() { return big(8); }

  std::uint64_t varint() {
    std::uint64_t value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      const std::uint64_t byte = u8();
      // The tenth byte has room for one bit only.
      if (!ok_ || (shift == 63 && byte > 1)) break;
      value |= (byte & 0x7f) << shift;
      if ((byte & 0x80) == 0) return value;
    }
    ok_ = false;
    return 0;
  }
  // Reads a varint, and fails if it exceeds `max`.
  std::uint64_t varint_max(std::uint64_t max) {
    const std::uint64_t value = varint();
    if (value > max) ok_ = false;
    return ok_ ? value : 0;
  }
  std::int64_t zigzag() {
    const std::uint64_t bits = varint();
    return static_cast<std::int64_t>(bits >> 1) ^ -static_cast<std::int64_t>(bits & 1);
  }

  std::string_view bytes(std::uint64_t size) {
    if (size > remaining()) {
      ok_ = false;
      return {};
    }
    const std::string_view data(in_.data() + at_, static_cast<std::size_t>(size));
    at_ += data.size();
    return data;
  }
  std::string_view sized() { return bytes(varint()); }
  Uuid uuid() {
    const std::uint64_t hi = u64();
    return Uuid{hi, u64()};
  }

 private:
  std::uint64_t little(std::size_t width) {
    const std::string_view data = bytes(width);
    if (data.empty()) return 0;
    // With a constant `width`, this loop compiles to one load.
    std::uint64_t value = 0;
    for (std::size_t i = 0; i < width; ++i)
      value |= std::uint64_t{static_cast<std::uint8_t>(data[i])} << (8 * i);
    return value;
  }
  std::uint64_t big(std::size_t width) {
    std::uint64_t value = 0;
    for (const char c : bytes(width)) value = value << 8 | static_cast<std::uint8_t>(c);
    return value;
  }

  std::string_view in_;
  std::size_t at_ = 0;
  bool ok_ = true;
};

}  // namespace baton
