// The numbers, texts and field tables of AMQP 0-9-1, with the type letters that RabbitMQ uses.
//
// A value keeps the bytes that it came in, so that it goes out as it was sent.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace baton::amqp {

// Tables are read before the log-in, so a stranger must not be able to exhaust the stack.
inline constexpr int kTableDepthMax = 32;

class Table;

struct Value {
  char type = 'V';
  std::string bytes{};  // without the length in front

  static Value of_bool(bool value) { return {'t', std::string(1, value ? '\1' : '\0')}; }
  // The type may be any of eight bytes, or 'I'. Some clients read 'l' as unsigned.
  static Value of_integer(std::int64_t value, char type = 'l');
  static Value of_text(std::string text) { return {'S', std::move(text)}; }
  static Value of_table(const Table& table);
  static Value of_array(const std::vector<Value>& values);

  [[nodiscard]] bool is_true() const { return type == 't' && bytes[0] != 0; }
  [[nodiscard]] bool is_text() const { return type == 'S' || type == 'x'; }
  [[nodiscard]] std::optional<std::int64_t> integer() const;
  // These two are empty for a value of another type.
  [[nodiscard]] Table table() const;
  [[nodiscard]] std::vector<Value> array() const;
  // Like ==, but integers of different widths can be alike.
  [[nodiscard]] bool is_like(const Value& other) const;

  friend auto operator<=>(const Value&, const Value&) = default;
};

// A table keeps its bytes and nothing else, since parsed fields could take 36 times as much memory.
class Table {
 public:
  using Field = std::pair<std::string, Value>;

  Table() = default;
  Table(const std::vector<Field>&
            fields);  // NOLINT(google-explicit-constructor): it is the same list

  // Returns nothing if the bytes are malformed or nested too deeply.
  static std::optional<Table> parse(std::string_view bytes);
  [[nodiscard]] const std::string& bytes() const { return bytes_; }
  [[nodiscard]] std::vector<Field> fields() const;

  [[nodiscard]] std::optional<Value> find(std::string_view name) const;
  // Returns the value's bytes, or nothing unless it is a text.
  [[nodiscard]] std::optional<std::string_view> text(std::string_view name) const;
  void set(std::string_view name, const Value& value);
  void erase(std::string_view name);

 private:
  std::string bytes_;
};

// After the first error, everything reads as zero or empty.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  std::uint8_t u8() { return static_cast<std::uint8_t>(number(1)); }
  std::uint16_t u16() { return static_cast<std::uint16_t>(number(2)); }
  std::uint32_t u32() { return static_cast<std::uint32_t>(number(4)); }
  std::uint64_t u64() { return number(8); }
  std::uint64_t number(std::size_t width);
  std::string_view take(std::size_t count);
  std::string_view short_text() { return take(u8()); }
  std::string_view long_text() { return take(u32()); }
  Table table();

  void fail() { ok_ = false, rest_ = {}; }
  [[nodiscard]] bool ok() const { return ok_; }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  [[nodiscard]] bool at_end() const { return ok_ && rest_.empty(); }

 private:
  std::string_view rest_;
  bool ok_ = true;
};

class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  void u8(std::uint8_t value) { number(value, 1); }
  void u16(std::uint16_t value) { number(value, 2); }
  void u32(std::uint32_t value) { number(value, 4); }
  void u64(std::uint64_t value) { number(value, 8); }
  void bytes(std::string_view bytes) { out_ += bytes; }
  void short_text(std::string_view text);  // Cuts it to 255 bytes.
  void long_text(std::string_view text);
  void value(const Value& value);
  void table(const Table& table);

  // Calls `write`, and puts the size of what it wrote in front of that.
  template <class Write>
  void sized(Write write) {
    const std::size_t at = out_.size();
    u32(0);
    write();
    const std::size_t size = out_.size() - at - 4;
    for (std::size_t i = 0; i < 4; ++i) out_[at + i] = static_cast<char>(size >> (24 - 8 * i));
  }

 private:
  void number(std::uint64_t value, std::size_t width);

  std::string& out_;
};

}  // namespace baton::amqp
