// Reads what `rabbitmqctl export_definitions` or the management page of RabbitMQ has written.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "client/admin_values.h"
#include "common/base/status.h"

namespace baton::commands {

struct RabbitMqDefinitions {
  // Sorted by kind. An end of a binding that the file does not define is among them as passive.
  std::vector<client::AmqpDefinition> definitions;
  std::set<std::string> left_out;  // Each says what and why.
};

// `vhost` is for entries that name none, as in the export of a single virtual host. Fails with
// invalid_argument, and a message that names the entry.
Result<RabbitMqDefinitions> read_rabbitmq_definitions(const std::string& text,
                                                      const std::string& vhost);

}  // namespace baton::commands
