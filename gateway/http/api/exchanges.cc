// Handlers that show AMQP's exchanges with their bindings.

#include <cstddef>
#include <string>
#include <utility>

#include "gateway/amqp/wire/json.h"
#include "gateway/http/api/call.h"

namespace baton::http {
namespace {

JsonWriter& write_amqp_exchange(JsonWriter& json, const client::ExchangeInfo& info) {
  json.text("name", info.name)
      .text("type", info.type)
      .flag("durable", info.durable)
      .flag("autoDelete", info.auto_delete)
      .flag("internal", info.internal)
      .text_if_any("alternate", info.alternate)
      .list("bindings");
  for (const client::BindingInfo& binding : info.bindings) {
    json.object()
        .text("destination", binding.destination)
        .text("kind", binding.to_exchange ? "exchange" : "queue")
        .bytes("key", binding.key)
        .raw("arguments", amqp::table_json(binding.arguments))
        .number("messages", binding.messages)
        .text_if_any("poolQueue", binding.pool_queue)
        .end();
  }
  return json.end();
}

Response exchanges_response(const client::Exchanges& all, bool is_list) {
  JsonWriter json;
  if (is_list) json.list("exchanges");
  for (const client::ExchangeInfo& info : all) {
    if (!is_list) return write_amqp_exchange(json, info).response();
    write_amqp_exchange(json.object(), info).end();
  }
  return json.response();
}

// About how long their JSON is.
std::size_t exchanges_bytes(const client::Exchanges& all) {
  constexpr std::size_t kRowBytes = 128;
  std::size_t bytes = all.size() * kRowBytes;
  for (const client::ExchangeInfo& info : all) {
    for (const client::BindingInfo& binding : info.bindings)
      bytes += kRowBytes + binding.key.size() + binding.arguments.size();
  }
  return bytes;
}

}  // namespace

Status show_exchanges(Call& call) {
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().list_exchanges(
      call.name, kAskTimeout,
      [reply = call.reply, is_list = call.name.empty()](Result<client::Exchanges> found) {
        if (!reply.passes(found.status())) return;
        const std::size_t bytes = exchanges_bytes(found.value());
        reply.aside(bytes, [all = std::move(found).value(), is_list] {
          return exchanges_response(all, is_list);
        });
      });
  return {};
}

}  // namespace baton::http
