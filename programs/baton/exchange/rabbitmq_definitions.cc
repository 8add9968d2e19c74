#include "programs/baton/exchange/rabbitmq_definitions.h"

#include <algorithm>
#include <bit>
#include <initializer_list>
#include <map>
#include <stdexcept>
#include <string_view>
#include <tuple>
#include <utility>

#include <boost/regex.hpp>
#include <nlohmann/json.hpp>

#include "gateway/amqp/wire/fields.h"

namespace baton::commands {
namespace {

using client::AmqpDefinition;
using nlohmann::json;
using Kind = AmqpDefinition::Kind;

// Both libraries report errors by exceptions, so the checks in this file do the same.
// read_rabbitmq_definitions() catches them all.
void require(bool holds, const std::string& message) {
  if (!holds) throw std::invalid_argument(message);
}

bool is_one_of(std::string_view text, std::initializer_list<std::string_view> all) {
  return std::ranges::find(all, text) != all.end();
}

// With "x-" in front, these keys of a policy are arguments of a queue.
bool is_queue_policy(std::string_view key) {
  return is_one_of(key, {"message-ttl", "expires", "max-length", "max-length-bytes", "overflow",
                         "delivery-limit", "dead-letter-exchange", "dead-letter-routing-key",
                         "dead-letter-strategy"});
}

template <class T>
T field(const json& entry, const std::string& name, const std::optional<T>& otherwise = {}) {
  const auto found = entry.find(name);
  if (found == entry.end() && otherwise) return *otherwise;
  require(found != entry.end(), "\"" + name + "\" is missing");
  const std::string wanted = json(T()).type_name();
  require(found->type_name() == wanted, "\"" + name + "\" must be a " + wanted);
  return found->get<T>();
}

// Old versions write an empty object as an empty list.
json object_field(const json& entry, const std::string& name) {
  json object = entry.value(name, json());
  require(object.empty() || object.is_object(), "\"" + name + "\" must be an object");
  return object.empty() ? json::object() : object;
}

amqp::Value value_of(const json& value) {
  if (value.is_boolean()) return amqp::Value::of_bool(value.get<bool>());
  if (value.is_string()) return amqp::Value::of_text(value.get<std::string>());
  if (value.is_number_float())
    return amqp::Value::of_integer(std::bit_cast<std::int64_t>(value.get<double>()), 'd');
  if (value.is_number()) return amqp::Value::of_integer(value.get<std::int64_t>());
  if (value.is_null()) return {};
  std::vector<amqp::Table::Field> fields;
  std::vector<amqp::Value> items;
  for (const auto& item : value.items()) {
    require(item.key().size() <= UINT8_MAX, "the name of an argument may have 255 bytes");
    value.is_object() ? void(fields.emplace_back(item.key(), value_of(item.value())))
                      : items.push_back(value_of(item.value()));
  }
  return value.is_object() ? amqp::Value::of_table(fields) : amqp::Value::of_array(items);
}

// Copying and converting a value take stack in proportion to its depth.
void check_depth(const json& value, int levels_left) {
  if (!value.is_structured()) return;
  require(levels_left > 0, "it is nested too deeply");
  for (const json& item : value) check_depth(item, levels_left - 1);
}

struct Policy {
  std::string vhost;
  boost::regex pattern;
  std::string applies_to;
  double priority = 0;
  json definition;

  [[nodiscard]] bool covers(const AmqpDefinition& one, const std::string& queue_type) const {
    const bool fits = one.kind == Kind::kQueue
                          ? applies_to == "queues" || applies_to == queue_type + "_queues"
                          : applies_to == "exchanges";
    return vhost == one.vhost && (fits || applies_to == "all") &&
           boost::regex_search(one.name, pattern);
  }
};

// Only the policy with the highest priority applies.
json policy_of(const std::vector<Policy>& policies, const AmqpDefinition& one,
               const std::string& queue_type = {}) {
  const Policy* best = nullptr;
  for (const Policy& policy : policies) {
    if ((best == nullptr || policy.priority > best->priority) && policy.covers(one, queue_type))
      best = &policy;
  }
  return best == nullptr ? json::object() : best->definition;
}

// Of two limits the lower one holds, and a negative one is none. Otherwise the argument wins,
// except for the overflow of a quorum queue.
void apply_queue_policy(const json& policy, const std::string& queue_type, json& arguments) {
  for (const auto& item : policy.items()) {
    if (!is_queue_policy(item.key())) continue;
    json& argument = arguments["x-" + item.key()];
    const json& value = item.value();
    const bool is_lower = value.is_number() && argument.is_number() && value >= 0 &&
                          (value < argument || argument < 0);
    if (argument.is_null() || is_lower || (item.key() == "overflow" && queue_type == "quorum"))
      argument = value;
  }
}

class DefinitionsReader {
 public:
  explicit DefinitionsReader(std::string vhost) : vhost_(std::move(vhost)) {}

  RabbitMqDefinitions read(const json& file) {
    check_depth(file, amqp::kTableDepthMax);
    require(
        file.contains("exchanges") || file.contains("queues") || file.contains("bindings"),
        "it has no exchanges, queues or bindings; make it with `rabbitmqctl export_definitions`");
    for (const std::string part :
         {"users", "permissions", "topic_permissions", "global_parameters"}) {
      if (file.contains(part) && !file[part].empty())
        result_.left_out.insert(part + " (" + std::to_string(file[part].size()) + ")" +
                                (part == "users" ? ": add them with `baton user add`" : ""));
    }
    read_list(file, "policies", [this](const json& entry) { add_policy(entry, entry, policies_); });
    read_list(file, "parameters", std::bind_front(&DefinitionsReader::add_parameter, this));
    read_list(file, "exchanges", std::bind_front(&DefinitionsReader::add_exchange, this));
    read_list(file, "queues", std::bind_front(&DefinitionsReader::add_queue, this));
    read_list(file, "bindings", std::bind_front(&DefinitionsReader::add_binding, this));
    std::ranges::sort(result_.definitions, {}, &AmqpDefinition::kind);
    return std::move(result_);
  }

  // Names the entry that is being read, for a message.
  [[nodiscard]] const std::string& place() const { return place_; }

 private:
  // What the bindings need to know of an exchange or a queue.
  struct End {
    bool is_left_out = false;
    std::string routing_type{};
  };

  void read_list(const json& file, const std::string& list,
                 const std::function<void(const json&)>& add) {
    if (!file.contains(list)) return;
    require(file[list].is_array(), "\"" + list + "\" must be a list");
    std::size_t number = 0;
    for (const json& entry : file[list]) {
      place_ = "entry " + std::to_string(++number) + " of \"" + list + "\": ";
      require(entry.is_object(), "it must be an object");
      add(entry);
    }
    place_.clear();
  }

  void add_policy(const json& entry, const json& content, std::vector<Policy>& into) {
    into.push_back({field<std::string>(entry, "vhost", vhost_),
                    boost::regex(field<std::string>(content, "pattern")),
                    field<std::string>(content, "apply-to", "all"),
                    field<double>(content, "priority", 0), object_field(content, "definition")});
    result_.left_out.insert("policy '" + field<std::string>(entry, "name", "") +
                            "' for queues and exchanges that are not in the file");
    for (const auto& item : into.back().definition.items()) {
      if (!is_queue_policy(item.key()) && item.key() != "alternate-exchange")
        result_.left_out.insert("the key '" + item.key() + "' of policy '" +
                                field<std::string>(entry, "name", "") + "'");
    }
  }

  void add_parameter(const json& entry) {
    const auto component = field<std::string>(entry, "component");
    if (component == "operator_policy")
      return add_policy(entry, object_field(entry, "value"), operator_policies_);
    result_.left_out.insert(component + " '" + field<std::string>(entry, "name", "") + "'");
  }

  [[nodiscard]] AmqpDefinition named(Kind kind, const json& entry, const std::string& name) const {
    return {.kind = kind,
            .vhost = field<std::string>(entry, "vhost", vhost_),
            .name = field<std::string>(entry, name),
            .durable = field<bool>(entry, "durable", true),
            .auto_delete = field<bool>(entry, "auto_delete", false),
            .internal = field<bool>(entry, "internal", false),
            .arguments = value_of(object_field(entry, "arguments")).bytes};
  }

  void add_end(AmqpDefinition one, std::string why_left_out, std::string routing_type = {}) {
    if (one.name.starts_with("amq.")) why_left_out = "RabbitMQ has made it";
    const std::string title =
        (one.kind == Kind::kQueue ? "queue '" : "exchange '") + one.name + "'";
    require(ends_
                .emplace(std::tuple(one.kind, one.vhost, one.name),
                         End{!why_left_out.empty(), std::move(routing_type)})
                .second,
            title + " is defined twice");
    if (why_left_out.empty()) return result_.definitions.push_back(std::move(one));
    result_.left_out.insert(title + " with its bindings: " + why_left_out);
  }

  static bool is_built_in(std::string_view exchange) {
    return is_one_of(exchange,
                     {"", "amq.direct", "amq.fanout", "amq.topic", "amq.headers", "amq.match"});
  }

  void add_exchange(const json& entry) {
    AmqpDefinition one = named(Kind::kExchange, entry, "name");
    if (is_built_in(one.name)) return;
    one.type = field<std::string>(entry, "type");
    const json arguments = object_field(entry, "arguments");
    const json policy = policy_of(policies_, one);
    if (policy.contains("alternate-exchange") && !arguments.contains("alternate-exchange"))
      one.policy = value_of({{"alternate-exchange", policy["alternate-exchange"]}}).bytes;
    const std::string routing = one.type == "x-delayed-message"
                                    ? field<std::string>(arguments, "x-delayed-type")
                                    : one.type;
    const bool is_plug_in = routing.starts_with("x-") && routing != "x-consistent-hash";
    add_end(std::move(one), is_plug_in ? "Baton lacks the type " + routing : "", routing);
  }

  void add_queue(const json& entry) {
    AmqpDefinition one = named(Kind::kQueue, entry, "name");
    json arguments = object_field(entry, "arguments");
    const auto type =
        field<std::string>(entry, "type", field<std::string>(arguments, "x-queue-type", "classic"));
    if (type == "stream") return add_end(std::move(one), "it is a stream; use a topic");
    for (const auto& item : arguments.items()) {
      const std::string& key = item.key();
      if (!(key.starts_with("x-") && is_queue_policy(key.substr(2))) &&
          !is_one_of(key, {"x-queue-type", "x-max-priority", "x-single-active-consumer"}))
        result_.left_out.insert("the queue argument '" + key + "'");
    }
    apply_queue_policy(policy_of(policies_, one, type), type, arguments);
    apply_queue_policy(policy_of(operator_policies_, one, type), type, arguments);
    // RabbitMQ ignores these keys of a policy where they make no sense.
    if (!arguments.contains("x-dead-letter-exchange")) arguments.erase("x-dead-letter-routing-key");
    if (type != "quorum") arguments.erase("x-delivery-limit");
    arguments["x-queue-type"] = type;
    one.policy = value_of(arguments).bytes;
    add_end(std::move(one), "");
  }

  const End& find_end(Kind kind, const std::string& vhost, const std::string& name) {
    if (!ends_.contains({kind, vhost, name})) {
      kind == Kind::kExchange && !name.empty() && is_built_in(name)
          ? void(ends_[{kind, vhost, name}])
          : add_end({.kind = kind, .vhost = vhost, .name = name, .passive = true}, "");
    }
    return ends_.at({kind, vhost, name});
  }

  void add_binding(const json& entry) {
    const auto to = field<std::string>(entry, "destination_type");
    require(to == "queue" || to == "exchange", "\"destination_type\" must be queue or exchange");
    AmqpDefinition one =
        named(to == "queue" ? Kind::kQueueBinding : Kind::kExchangeBinding, entry, "source");
    if (one.name.empty()) return;  // Every queue is bound to the default exchange.
    one.destination = field<std::string>(entry, "destination");
    one.key = field<std::string>(entry, "routing_key", "");
    const End& source = find_end(Kind::kExchange, one.vhost, one.name);
    const End& destination =
        find_end(to == "queue" ? Kind::kQueue : Kind::kExchange, one.vhost, one.destination);
    one.type = source.routing_type;
    if (!source.is_left_out && !destination.is_left_out)
      result_.definitions.push_back(std::move(one));
  }

  const std::string vhost_;
  std::string place_;
  std::vector<Policy> policies_;
  std::vector<Policy> operator_policies_;
  std::map<std::tuple<Kind, std::string, std::string>, End> ends_;  // by virtual host and name
  RabbitMqDefinitions result_;
};

}  // namespace

Result<RabbitMqDefinitions> read_rabbitmq_definitions(const std::string& text,
                                                      const std::string& vhost) {
  DefinitionsReader reader(vhost);
  try {
    return reader.read(json::parse(text));
  } catch (const json::parse_error& error) {
    const auto lines = std::ranges::count(std::string_view(text).substr(0, error.byte), '\n');
    return Status(ErrorCode::kInvalidArgument,
                  error.byte > text.size()
                      ? "its JSON ends too early"
                      : "line " + std::to_string(lines + 1) + " is not valid JSON in UTF-8");
  } catch (const std::bad_alloc&) {
    return Status(ErrorCode::kInvalidArgument, "it has too many entries for the available memory");
  } catch (const std::exception& error) {
    return Status(ErrorCode::kInvalidArgument, reader.place() + error.what());
  }
}

}  // namespace baton::commands
