#include "common/base/topic_rules.h"

#include <string>

#include "common/base/limits.h"
#include "common/base/text/utf8.h"

namespace baton {

Status validate_topic_name(std::string_view name) { return validate_new_name("topic", name); }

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
