// The codec of AMQP: against librabbitmq, and with bytes that are cut or nested too deeply.
#include <array>

#if __has_include(<rabbitmq-c/amqp.h>)
#include <rabbitmq-c/amqp.h>
#include <rabbitmq-c/framing.h>
#else
#include <amqp.h>
#include <amqp_framing.h>
#endif

#include "common/base/random.h"
#include "gateway/amqp/wire/frames.h"
#include "gateway/amqp/wire/message.h"
#include "tests/support/catch.h"

namespace baton::amqp::wire_test {
namespace {

using namespace std::string_literals;

Table table_of_all_types() {
  Table table{{{"text", Value::of_text("grüß")},
               {"array", Value::of_array({Value::of_bool(true), Value::of_integer(-1)})},
               {"table", Value::of_table({{{"inner", Value()}}})},
               {"bytes", {'x', "\0\xff"s}},
               {"decimal", {'D', "\2\0\0\1\1"s}}}};
  for (const auto& [types, width] : {std::pair("bB", 1U), {"su", 2U}, {"Iif", 4U}, {"lLdT", 8U}}) {
    for (const char type : std::string_view(types))
      table.set(std::string(1, type), {type, std::string(width, '\x81')});
  }
  return table;
}

// Has librabbitmq read the bytes and write them again.
template <class Decode, class Encode>
std::string by_librabbitmq(std::string bytes, Decode decode, Encode encode) {
  amqp_pool_t pool;
  init_amqp_pool(&pool, 4096);
  void* decoded = nullptr;
  std::array<char, 4096> again{};
  int size = decode(&pool, amqp_bytes_t{bytes.size(), bytes.data()}, &decoded);
  if (size >= 0) size = encode(decoded, amqp_bytes_t{again.size(), again.data()});
  empty_amqp_pool(&pool);
  return size < 0 ? amqp_error_string2(size)
                  : std::string(again.data(), static_cast<std::size_t>(size));
}

template <class Fields>
std::string bytes_of(const Fields& fields) {
  std::string bytes;
  Writer out(bytes);
  fields.write(out);
  return bytes;
}

// Returns arguments that the method can read, by trying short texts of small bytes.
template <class Method>
Method drawn(Random& random) {
  while (true) {
    std::string bytes(64, '\0');
    for (char& byte : bytes) byte = static_cast<char>(random.one_in(4) ? random.below(8) : 0);
    Reader in(bytes);
    Method method;
    method.read(in);
    if (in.ok()) return method;
  }
}

TEST_CASE("librabbitmq knows the same 62 methods, and reads and writes them alike") {
  Random random(1);
  int methods = 0;
  for (std::uint32_t group = 0; group < 100; ++group) {
    for (std::uint32_t id = group << 16; id < (group << 16) + 200; ++id) {
      with_method(id, [&]<class Method>(Method) {
        ++methods;
        CAPTURE(Method::kName);
        for (int i = 0; i < 20; ++i) {
          Method method = drawn<Method>(random);
          if constexpr (requires { method.arguments; }) method.arguments = table_of_all_types();
          const std::string bytes = bytes_of(method);
          REQUIRE(by_librabbitmq(bytes, std::bind_front(amqp_decode_method, id),
                                 std::bind_front(amqp_encode_method, id)) == bytes);
        }
      });
    }
  }
  CHECK(methods == 62);
}

TEST_CASE("librabbitmq finds each field of a method and each property where it belongs") {
  amqp_pool_t pool;
  init_amqp_pool(&pool, 4096);
  void* decoded = nullptr;
  std::string bytes = bytes_of(QueueDeclare{.queue = "q", .durable = true, .auto_delete = true});
  REQUIRE(amqp_decode_method(QueueDeclare::kId, &pool, {bytes.size(), bytes.data()}, &decoded) ==
          0);
  const auto& declare = *static_cast<amqp_queue_declare_t*>(decoded);
  CHECK(std::array{declare.passive, declare.durable, declare.exclusive, declare.auto_delete,
                   declare.nowait} == std::array{0, 1, 0, 1, 0});

  bytes = bytes_of(Properties{.priority = 7, .timestamp = 9, .app_id = "app"});
  REQUIRE(amqp_decode_properties(kBasicClass, &pool, {bytes.size(), bytes.data()}, &decoded) == 0);
  const auto& properties = *static_cast<amqp_basic_properties_t*>(decoded);
  CHECK(properties._flags ==
        (AMQP_BASIC_PRIORITY_FLAG | AMQP_BASIC_TIMESTAMP_FLAG | AMQP_BASIC_APP_ID_FLAG));
  CHECK(std::array<std::uint64_t, 3>{properties.priority, properties.timestamp,
                                     properties.app_id.len} ==
        std::array<std::uint64_t, 3>{7, 9, 3});
  empty_amqp_pool(&pool);
}

TEST_CASE("an integer has the sign and width of its type letter") {
  const Table table = table_of_all_types();
  CHECK(table.find("b")->integer() == -127);
  CHECK(table.find("B")->integer() == 129);
  CHECK(table.find("s")->integer() == -32'383);
  CHECK(table.find("i")->integer() == 0x81818181);
  CHECK(!table.find("f")->integer());
  CHECK(Value{'b', "\5"}.is_like(Value::of_integer(5)));
  CHECK(!Value::of_text("\5").is_like({'b', "\5"}));
}

TEST_CASE("tables and arrays may be nested 32 deep, and no deeper") {
  for (const bool arrays : {false, true}) {
    Value value;
    for (int depth = 2; depth <= 33; ++depth) {
      value = arrays ? Value::of_array({value}) : Value::of_table({{{"a", value}}});
      CHECK(Table::parse(Table{{{"a", value}}}.bytes()).has_value() == (depth <= kTableDepthMax));
    }
  }
}

TEST_CASE("a frame waits for its last byte, and a method that is cut is refused") {
  std::string bytes;
  write_method(bytes, 7, QueueBind{"q", "x", "k", false, table_of_all_types()});
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    const CutFrame cut = cut_frame(std::string_view(bytes).substr(0, size), 4096);
    CHECK((cut.bytes == 0 && !cut.refusal));
  }
  const CutFrame whole = cut_frame(bytes, 4096);
  REQUIRE((whole.bytes == bytes.size() && whole.frame.channel == 7));
  for (std::size_t size = 0; size <= whole.frame.payload.size(); ++size) {
    const Refusal refusal =
        read_method(whole.frame.payload.substr(0, size), [](const auto&) { return Refusal(); });
    CHECK(refusal.code == (size == whole.frame.payload.size() ? Code::kNone : Code::kFrameError));
  }
  CHECK(cut_frame(std::string_view(bytes).substr(0, 7), 16).refusal.code == Code::kFrameError);
}

TEST_CASE("the headers of a task keep a message, in bytes that stay as they are") {
  const Message message{"x", "k", {.delivery_mode = 2}, "body", 3};
  const std::string headers = "AMQP\0\0\0\0\0\0\0\3\1x\1k\x10\0\2"s;
  CHECK(message.headers() == headers);
  CHECK(Message::of_headers(headers).value_or(Message()).headers() == headers);
  CHECK(!Message::of_headers(headers + "more"));
  CHECK(!Message::of_headers("somebody else's"));
}

TEST_CASE("the text of a refusal is harmless, and fits a short text") {
  const std::string text = Refusal{Code::kNotFound, "\x1b[2J\xff" + std::string(300, 'a')}.text();
  CHECK(text.starts_with("NOT_FOUND -  [2J\xef\xbf\xbd"));
  CHECK(text.size() == 255);
}

}  // namespace
}  // namespace baton::amqp::wire_test
