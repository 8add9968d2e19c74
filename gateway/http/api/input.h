// Input: the query and the body of a request, as fields.
//
// A body is read as JSON regardless of Content-Type, because `curl -d` labels everything as a form.
// Real forms, a byte order mark and UTF-16 are accepted too. An empty body and `null` have no
// fields.
#pragma once

#include <optional>
#include <vector>

#include "gateway/http/api/fields.h"
#include "gateway/http/message.h"

namespace baton::http {

struct Input {
  std::vector<Field> fields;  // from the query, and from a body that is one object
  std::optional<std::vector<std::vector<Field>>> list;  // a body that is a list of objects
  bool has_body = false;                                // that is neither blank nor null
};

// Returns invalid_argument with the cause and position, or too_large for over 1,024 objects.
Result<Input> read_input(const Request& request);

}  // namespace baton::http
