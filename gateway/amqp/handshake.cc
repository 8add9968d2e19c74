#include "gateway/amqp/handshake.h"

#include <algorithm>

#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton::amqp {
namespace {

constexpr std::uint32_t kFrameBytesMin = 4096;
constexpr std::uint32_t kFrameBytesOffered = 131'072;
constexpr std::uint16_t kHeartbeatSecondsOffered = 60;
// NServiceBus and others take the version for RabbitMQ's, and refuse one below 3.10.
constexpr const char* kLikeRabbitMq = "4.2.0";

Refusal login_refused(const std::string& why) {
  return {Code::kAccessRefused, "Login was refused: " + why};
}

[[gnu::cold]] Refusal out_of_order(std::string_view method) {
  return {Code::kCommandInvalid, std::string(method) + " does not belong here"};
}

}  // namespace

void Handshake::begin() {
  Table capabilities;
  for (const char* name : {"publisher_confirms", "exchange_exchange_bindings", "basic.nack",
                           "consumer_cancel_notify", "connection.blocked",
                           "authentication_failure_close", "per_consumer_qos", "direct_reply_to"})
    capabilities.set(name, Value::of_bool(true));
  const Table about{{{"capabilities", Value::of_table(capabilities)},
                     {"product", Value::of_text("Baton")},
                     {"version", Value::of_text(kLikeRabbitMq)},
                     {"baton_version", Value::of_text(connection_.broker.options.version)}}};
  // Some clients choose EXTERNAL whenever it is offered.
  const bool has_certificate =
      connection_.broker.options.gate.has_auth() && !connection_.stream->shown().certified.empty();
  connection_.send(
      0, ConnectionStart{0, 9, about,
                         has_certificate ? "PLAIN AMQPLAIN EXTERNAL" : "PLAIN AMQPLAIN", "en_US"});
}

Refusal Handshake::on_method(std::string_view payload) {
  constexpr std::uint32_t kUpdateSecret = 10 << 16 | 70;  // RabbitMQ's, for OAuth
  if (Reader(payload).u32() == kUpdateSecret)
    return {Code::kNotImplemented, "connection.update-secret: connect again with the new secret"};
  return read_method(payload, [this](const auto& method) -> Refusal {
    if constexpr (requires { on(method); }) {
      if (method.kId == expected_) return on(method);
    }
    return out_of_order(method.kName);
  });
}

Refusal Handshake::on(const ConnectionStartOk& method) {
  const Table& about = method.client_properties;
  const std::optional<Value> listed = about.find("capabilities");
  const auto can = [capabilities = !listed ? Table() : listed->table()](const char* name) {
    const std::optional<Value> value = capabilities.find(name);
    return value && value->is_true();
  };
  connection_.takes_cancel = can("consumer_cancel_notify");
  takes_blocked = can("connection.blocked");
  connection_.is_py_amqp = about.text("product") == "py-amqp";
  if (const auto name = about.text("connection_name"))
    connection_.name += " " + visible(utf8_cut(*name, 100));
  if (Refusal no = log_in(method.mechanism, method.response)) return no;
  expected_ = ConnectionTuneOk::kId;
  connection_.send(0, ConnectionTune{channels_max, kFrameBytesOffered, kHeartbeatSecondsOffered});
  return {};
}

Refusal Handshake::log_in(std::string_view mechanism, std::string_view response) {
  if (const Status admitted = connection_.stream->admit(); !admitted.ok())
    return login_refused(admitted.message());
  std::string_view user = "guest";
  std::string_view secret = "guest";
  const Table named = mechanism == "AMQPLAIN" ? Table::parse(response).value_or(Table()) : Table();
  if (mechanism == "AMQPLAIN") {
    user = named.text("LOGIN").value_or("");
    secret = named.text("PASSWORD").value_or("");
  } else if (mechanism == "PLAIN") {  // identity, user and secret, with a zero byte between them
    const std::size_t first = response.find('\0');
    const std::size_t last = response.rfind('\0');
    if (first == last) return login_refused("the response is not that of PLAIN");
    user = response.substr(first + 1, last - first - 1);
    secret = response.substr(last + 1);
  } else if (mechanism != "EXTERNAL") {
    return login_refused("use the mechanism PLAIN, not " + quoted("mechanism", mechanism));
  }
  Gate& gate = connection_.broker.options.gate;
  const bool is_guest = user == "guest" && secret == "guest";
  if (!gate.has_auth() && !is_guest)
    return login_refused("this manager runs without --auth, so log in as guest, password guest");
  Shown shown = gate.has_auth() ? connection_.stream->shown() : Shown();
  if (!is_guest) shown.secret_hash = hash_of_secret(secret);
  Result<Caller> caller = gate.log_in(shown, connection_.stream->remote_host());
  if (caller.status().code() == ErrorCode::kUnauthenticated)
    return login_refused(caller.status().message());
  if (!caller.ok()) return Refusal::of(caller.status());
  if (!is_guest && caller.value().user != user)
    return login_refused("the secret is not that of " + quoted("user", user));
  connection_.caller = std::move(caller).value();
  return {};
}

Refusal Handshake::on(const ConnectionTuneOk& method) {
  const std::uint32_t frame_bytes = method.frame_max == 0 ? kFrameBytesOffered : method.frame_max;
  if (frame_bytes < kFrameBytesMin || frame_bytes > kFrameBytesOffered)
    return {Code::kNotAllowed, "frame_max must be from 4,096 to 131,072"};
  if (method.channel_max > channels_max)
    return {Code::kNotAllowed, "channel_max may be 2,047 at most"};
  connection_.frame_bytes_max = frame_bytes;
  if (method.channel_max != 0) channels_max = method.channel_max;
  heartbeat = std::chrono::seconds(method.heartbeat);
  expected_ = ConnectionOpen::kId;
  return {};
}

Refusal Handshake::on(const ConnectionOpen& method) {
  Broker& broker = connection_.broker;
  const std::string& vhost = method.virtual_host;
  if (vhost != "/" && std::ranges::count(broker.options.vhosts, vhost) == 0)
    return {Code::kNotAllowed,
            quoted("vhost", vhost) + " not found: use /, or add it with --amqp-vhost"};
  if (Refusal no = Refusal::of(broker.options.catalog.check())) return no;
  connection_.login = broker.logins.of(connection_.caller.shown);
  if (!connection_.login) return {Code::kNotAllowed, "too many different users are logged in"};
  connection_.vhost = vhost_prefix(vhost);
  connection_.outbox = std::make_shared<Outbox>(broker.loop, broker.registry, broker.length_limits,
                                                broker.drops, connection_.login);
  connection_.holder.MergeFrom(broker.holder());
  expected_ = 0;
  connection_.send(0, ConnectionOpenOk());
  return {};
}

}  // namespace baton::amqp
