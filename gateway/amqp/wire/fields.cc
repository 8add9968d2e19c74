#include "gateway/amqp/wire/fields.h"

#include <algorithm>
#include <array>

namespace baton::amqp {
namespace {

bool is_among(char type, std::string_view types) { return types.find(type) != types.npos; }
bool has_length(char type) { return is_among(type, "SxAF"); }

// Returns the bytes of a value of this type, without looking into them.
std::string_view take_value(Reader& in, char type) {
  if (has_length(type)) return in.long_text();
  if (is_among(type, "tbB")) return in.take(1);
  if (is_among(type, "su")) return in.take(2);
  if (is_among(type, "Iif")) return in.take(4);
  if (type == 'D') return in.take(5);
  if (is_among(type, "lLdT")) return in.take(8);
  if (type != 'V') in.fail();
  return {};
}

// Calls `visit` with each name, type and value of a table or an array. Returns false if it is malformed.
template <class Visit>
bool walk(std::string_view bytes, char container, Visit visit) {
  Reader in(bytes);
  while (!in.rest().empty()) {
    const std::string_view name = container == 'F' ? in.short_text() : std::string_view();
    const auto type = static_cast<char>(in.u8());
    const std::string_view value = take_value(in, type);
    if (!in.ok() || !visit(name, type, value)) return false;
  }
  return true;
}

// Returns the type and the bytes of the first field of this name. The type is 0 if there is none.
std::pair<char, std::string_view> find_field(std::string_view table, std::string_view wanted) {
  std::pair<char, std::string_view> found;
  // Most searches are for a header that is absent, and this is quicker than a walk.
  if (table.find(wanted) == std::string_view::npos) return found;
  walk(table, 'F', [&](std::string_view name, char type, std::string_view value) {
    if (name == wanted) found = {type, value};
    return name != wanted;
  });
  return found;
}

bool is_well_formed(char type, std::string_view bytes, int depth) {
  if (type != 'F' && type != 'A') return true;
  return depth < kTableDepthMax &&
         walk(
             bytes, type,
             [depth](std::string_view, char inner, std::string_view value) {
               return is_well_formed(inner, value, depth + 1);
             });
}

}  // namespace

// ---- values ----

Value Value::of_integer(std::int64_t value, char type) {
  Value made{type};
  Writer(made.bytes).u64(static_cast<std::uint64_t>(value));
  if (type == 'I') made.bytes.erase(0, 4);
  return made;
}

Value Value::of_table(const Table& table) { return {'F', table.bytes()}; }

Value Value::of_array(const std::vector<Value>& values) {
  Value made{'A'};
  for (const Value& value : values) Writer(made.bytes).value(value);
  return made;
}

std::optional<std::int64_t> Value::integer() const {
  if (!is_among(type, "bBsuIilL")) return std::nullopt;
  const std::uint64_t number = Reader(bytes).number(bytes.size());
  const std::size_t unused_bits = is_among(type, "Bui") ? 0 : 64 - 8 * bytes.size();
  return static_cast<std::int64_t>(number << unused_bits) >> unused_bits;  // extends the sign
}

Table Value::table() const { return type == 'F' ? Table::parse(bytes).value_or(Table()) : Table(); }

std::vector<Value> Value::array() const {
  std::vector<Value> values;
  if (type != 'A') return values;
  walk(bytes, type, [&values](std::string_view, char inner, std::string_view value) {
    return values.push_back({inner, std::string(value)}), true;
  });
  return values;
}

bool Value::is_like(const Value& other) const {
  if (integer()) return integer() == other.integer();
  return bytes == other.bytes && (type == other.type || (is_text() && other.is_text()));
}

// ---- tables ----

Table::Table(const std::vector<Field>& fields) {
  Writer out(bytes_);
  for (const auto& [name, value] : fields) out.short_text(name), out.value(value);
}

std::optional<Table> Table::parse(std::string_view bytes) {
  if (!is_well_formed('F', bytes, 0)) return std::nullopt;
  Table table;
  table.bytes_ = bytes;
  return table;
}

std::vector<Table::Field> Table::fields() const {
  std::vector<Field> all;
  walk(bytes_, 'F', [&all](std::string_view name, char type, std::string_view value) {
    return all.emplace_back(name, Value{type, std::string(value)}), true;
  });
  return all;
}

std::optional<Value> Table::find(std::string_view name) const {
  const auto [type, value] = find_field(bytes_, name);
  return type == 0 ? std::nullopt : std::optional(Value{type, std::string(value)});
}

std::optional<std::string_view> Table::text(std::string_view name) const {
  const auto [type, value] = find_field(bytes_, name);
  return Value{type}.is_text() ? std::optional(value) : std::nullopt;
}

void Table::set(std::string_view name, const Value& value) {
  erase(name);
  Writer out(bytes_);
  out.short_text(name);
  out.value(value);
}

void Table::erase(std::string_view name) {
  if (find_field(bytes_, name).first == 0) return;
  std::vector<Field> kept = fields();
  std::erase_if(kept, [name](const Field& field) { return field.first == name; });
  *this = kept;
}

// ---- reading and writing ----

std::string_view Reader::take(std::size_t count) {
  if (count > rest_.size()) return fail(), std::string_view();
  const std::string_view taken = rest_.substr(0, count);
  rest_.remove_prefix(count);
  return taken;
}

std::uint64_t Reader::number(std::size_t width) {
  std::uint64_t value = 0;
  for (const char byte : take(width)) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

Table Reader::table() {
  std::optional<Table> parsed = Table::parse(long_text());
  if (!parsed) fail();
  return std::move(parsed).value_or(Table());
}

void Writer::number(std::uint64_t value, std::size_t width) {
  std::array<char, 8> digits{};
  for (std::size_t i = width; i-- > 0; value >>= 8) digits[i] = static_cast<char>(value);
  out_.append(digits.data(), width);
}

void Writer::short_text(std::string_view text) {
  text = text.substr(0, UINT8_MAX);
  u8(static_cast<std::uint8_t>(text.size()));
  bytes(text);
}

void Writer::long_text(std::string_view text) {
  u32(static_cast<std::uint32_t>(text.size()));
  bytes(text);
}

void Writer::value(const Value& value) {
  out_ += value.type;
  has_length(value.type) ? long_text(value.bytes) : bytes(value.bytes);
}

void Writer::table(const Table& table) { long_text(table.bytes()); }

}  // namespace baton::amqp
