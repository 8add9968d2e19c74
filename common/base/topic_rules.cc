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
  // A handler's environment would end there, and name another entity.
  if (entity.find('\0') != std::string_view::npos)
    return {ErrorCode::kInvalidArgument, "an entity has no NUL character"};
  if (entity == "." || entity == "..")
    return {ErrorCode::kInvalidArgument,
            "an entity cannot be called . or .., which no URL can name"};
  return is_utf8(entity) ? Status() : Status(ErrorCode::kInvalidArgument, "an entity is UTF-8");
}

}  // namespace baton
