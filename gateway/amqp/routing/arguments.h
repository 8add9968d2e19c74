// QueueArguments: what the arguments of queue.declare mean.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/base/queue_settings.h"
#include "common/base/task_options.h"
#include "gateway/amqp/wire/message.h"
#include "gateway/amqp/wire/refusal.h"

namespace baton::amqp {

enum class Overflow : std::uint8_t { kDropHead, kRejectPublish, kRejectPublishDlx };

struct QueueArguments {
  std::optional<std::int64_t> message_ttl;
  std::optional<std::int64_t> expires;
  std::optional<std::int64_t> max_length;
  std::optional<std::int64_t> max_length_bytes;
  std::optional<std::int64_t> max_priority;
  std::optional<std::int64_t> delivery_limit;  // A negative one means none.
  bool is_quorum = false;
  bool keeps_dead_letters = false;  // Those that reach no queue wait for one.
  bool single_active_consumer = false;
  Overflow overflow = Overflow::kDropHead;
  std::optional<std::string> dead_letter_exchange;
  std::optional<std::string> dead_letter_routing_key;

  // Ignores what it does not know, as RabbitMQ does, except what a client would rely on.
  Refusal read(const Table& table);
  // Returns the table without the arguments that read() ignores.
  static Table known_of(const Table& table);
  // Refuses what a manager of 0.3.0 would misread.
  Refusal check_level(bool has_level_7) const;
  [[nodiscard]] bool drops_head() const {
    return (max_length || max_length_bytes) && overflow == Overflow::kDropHead;
  }
  [[nodiscard]] bool rejects_publishes() const {
    return (max_length || max_length_bytes) && overflow != Overflow::kDropHead;
  }
  // Returns the name of the first argument that differs, or an empty text.
  [[nodiscard]] std::string_view differs_from(const QueueArguments& other) const;

  // An adopted queue keeps every setting that the arguments do not speak of.
  [[nodiscard]] QueueChange settings(bool adopted) const;
  // Sets the priority and the time limit of a message's task. The limit counts from the end of its delay.
  void fill(const Properties& properties, TaskOptions& options, bool has_level_7 = true) const;
};

// Returns nothing unless the property `expiration` is a number of milliseconds within Baton's limit.
std::optional<Millis> parse_expiration(std::string_view text);

}  // namespace baton::amqp
