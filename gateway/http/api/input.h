// Input: the query and the body of a request, as fields.
//
// A body is JSON whatever its Content-Type says, since `curl -d` calls everything a form; a real form
// is read too. A byte order mark and UTF-16 are understood. An empty body has no fields.
#pragma once

#include <optional>
#include <vector>

#include "gateway/http/api/fields.h"
#include "gateway/http/message.h"

namespace baton::http {

struct Input {
  std::vector<Field> fields;  // of the query, and of a body that is one object
  std::optional<std::vector<std::vector<Field>>> list;  // a body that is a list of objects
};

// invalid_argument says what is wrong and where. too_large: more than 1,024 objects.
Result<Input> read_input(const Request& request);

}  // namespace baton::http
