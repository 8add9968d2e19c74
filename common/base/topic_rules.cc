#include "common/base/topic_rules.h"

#include <string>

#include "common/base/limits.h"
#include "common/base/text/utf8.h"

namespace baton {

Status validate_topic_name(std::string_view name) {
  const Status status = validate_new_queue_name(name);
  std::string message = status.message();
  if (const std::size_t at = message.find("queue"); at != std::string::npos)
    message.replace(at, std::string_view("queue").size(), "topic");
  return {status.code(), message};
}

Status validate_entity(std::string_view entity) {
  if (entity.size() > kTaskTextBytesMax)
    return {ErrorCode::kInvalidArgument, "an entity has 200 bytes at most"};
  return is_utf8(entity) ? Status() : Status(ErrorCode::kInvalidArgument, "an entity is UTF-8");
}

}  // namespace baton
