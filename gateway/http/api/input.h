// Input: the query and the body of a request, as fields.
//
// A body is read as JSON regardless of Content-Type, because `curl -d` labels everything as a form.
// Real forms, a byte order mark and UTF-16 are accepted too. An empty body and `null` have no
// fields.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "gateway/http/api/fields.h"
#include "gateway/http/message.h"

namespace baton::http {

struct Input {
  std::vector<Field> fields;  // from the query, and from a body that is one object
  std::optional<std::vector<std::vector<Field>>> list;  // a body that is a list of objects
  bool has_body = false;                                // that is neither blank nor null
  std::string value;                                    // set only by read_value_input()
};

// Returns invalid_argument with the cause and position, or too_large for over 1,024 objects.
// If the body is an object, its member `list_name` is read as the list.
Result<Input> read_input(const Request& request, std::string_view list_name = {});
// Reads a body that is any JSON value but `null`, and removes its white space.
Result<Input> read_value_input(const Request& request);
// Reads the value of a field that is itself a small object.
Result<std::vector<Field>> read_members(std::string_view object);

}  // namespace baton::http
