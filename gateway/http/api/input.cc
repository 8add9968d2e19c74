#include "gateway/http/api/input.h"

#include <algorithm>
#include <string>
#include <utility>

#include "common/base/limits.h"
#include "common/base/text/json_reader.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/text_decoder.h"
#include "gateway/http/problem.h"

namespace baton::http {
namespace {

Status too_many_fields() {
  return wrong("more than " + std::to_string(Fields::kMax) +
               " fields: your own data belongs in 'payload'");
}

// PHP, jQuery and axios write the items of a list as "name[]" or "name[0]".
bool remove_index(std::string& name) {
  const std::size_t open = name.rfind('[');
  const bool indexed = open != std::string::npos && name.ends_with(']') &&
                       name.find_first_not_of("0123456789", open + 1) == name.size() - 1;
  if (indexed) name.resize(open);
  return indexed;
}

// The values of a name that is repeated become one list.
Status read_form(std::string_view text, std::vector<Field>& fields) {
  const auto others = static_cast<std::ptrdiff_t>(fields.size());
  for (std::size_t pairs = 0; !text.empty();) {
    std::string_view pair = take_until(text, '&');
    if (pair.empty()) continue;
    if (++pairs > Fields::kMax + kBatchItemsMax) return too_many_fields();
    const bool bare = pair.find('=') == std::string_view::npos;  // "?dryRun"
    std::string name = percent_decoded(take_until(pair, '='), true);
    const bool indexed = remove_index(name);
    std::string value = bare ? "true" : percent_decoded(pair, true);
    const auto same = std::ranges::find(fields.begin() + others, fields.end(), name, &Field::name);
    if (same != fields.end()) {
      if (same->text.empty() || value.empty())
        return wrong(in_quotes(name) + " is given twice, and once empty");
      same->text.append(",").append(value);
      same->listed = true;
    } else if (fields.size() < Fields::kMax) {
      fields.push_back({.name = std::move(name), .text = std::move(value), .listed = indexed});
    } else {
      return too_many_fields();
    }
  }
  return {};
}

Status read_list(JsonReader& json, std::vector<std::vector<Field>>& list);

// The member of an object that is a list of objects, and where that list goes.
struct ListMember {
  std::string_view name;
  std::optional<std::vector<std::vector<Field>>>& list;
};

// PHP writes an object without fields as [].
Status read_object(JsonReader& json, std::vector<Field>& fields,
                   const ListMember* member = nullptr) {
  if (!json.take('{')) {
    std::string other;
    if (!json.read_value(other)) return json.error();
    if (other == "[]" || other == "null") return {};
    return wrong("the body must be an object such as {\"payload\": ...}, or a list of objects");
  }
  if (json.take('}')) return {};
  for (bool more = true; more; more = json.take(',')) {
    if (fields.size() >= Fields::kMax) return too_many_fields();
    Field& field = fields.emplace_back();
    if (!json.read_string(field.name) || !json.expect(':', "':'")) return json.error();
    if (member != nullptr && field.name == member->name && !member->list && json.take('[')) {
      fields.pop_back();
      BATON_RETURN_IF_ERROR(read_list(json, member->list.emplace()));
      continue;
    }
    field.json = json.peek() != '"';
    const std::size_t replaced = json.replaced();
    if (!(field.json ? json.read_value(field.text) : json.read_string(field.text)))
      return json.error();
    field.replaced = json.replaced() > replaced;
  }
  return json.expect('}', "',' or '}'") ? Status() : json.error();
}

Status read_list(JsonReader& json, std::vector<std::vector<Field>>& list) {
  if (json.take(']')) return {};
  for (bool more = true; more; more = json.take(',')) {
    if (list.size() == kBatchItemsMax)
      return {ErrorCode::kTooLarge, "the list has more than 1,024 items"};
    const std::size_t usual = list.empty() ? 0 : list.back().size();
    list.emplace_back().reserve(usual);
    BATON_RETURN_IF_ERROR(read_object(json, list.back()));
  }
  return json.expect(']', "',' or ']'") ? Status() : json.error();
}

bool is_form(const Request& request, std::string_view body) {
  if (body.starts_with('{') || body.starts_with('[')) return false;
  const std::size_t equals = body.find('=');
  return equals < body.find('{') && equals < body.find('"') &&
         lower_case(request.header("content-type"))
             .starts_with("application/x-www-form-urlencoded");
}

Result<std::string> decoded_body(const Request& request) {
  const std::string encoding = lower_case(request.header("content-encoding"));
  if (!encoding.empty() && encoding != "identity")
    return wrong("the body has the Content-Encoding " + in_quotes(encoding) +
                 ": send it uncompressed");
  if (request.header("content-type").starts_with("multipart/"))
    return wrong("the body is multipart: send JSON (curl -d, not -F)");

  std::string text;
  TextDecoder decoder;
  BATON_RETURN_IF_ERROR(decoder.add(request.body, text));
  BATON_RETURN_IF_ERROR(decoder.end(text));
  if (text.find('\0') != std::string::npos)
    return wrong("the body has zero bytes, as UTF-16 without a byte order mark does: send UTF-8");
  return text;
}

}  // namespace

Result<Input> read_input(const Request& request, std::string_view list_name) {
  Input input;
  BATON_RETURN_IF_ERROR(read_form(request.query, input.fields));
  if (request.body.empty()) return input;
  BATON_ASSIGN_OR_RETURN(const std::string text, decoded_body(request));
  const std::string_view content = trimmed(text);
  if (content.empty() || content == "null") return input;
  input.has_body = true;
  if (is_form(request, content)) {
    BATON_RETURN_IF_ERROR(read_form(content, input.fields));
    return input;
  }
  JsonReader json(text);
  const ListMember member{list_name, input.list};
  BATON_RETURN_IF_ERROR(
      json.take('[') ? read_list(json, input.list.emplace())
                     : read_object(json, input.fields, list_name.empty() ? nullptr : &member));
  if (!json.expect_end()) return json.error();
  return input;
}

Result<Input> read_value_input(const Request& request) {
  Input input;
  BATON_RETURN_IF_ERROR(read_form(request.query, input.fields));
  BATON_ASSIGN_OR_RETURN(const std::string text, decoded_body(request));
  input.has_body = !trimmed(text).empty();
  JsonReader json(text);
  if (input.has_body && !(json.read_value(input.value) && json.expect_end())) return json.error();
  return input;
}

Result<std::vector<Field>> read_members(std::string_view object) {
  constexpr std::size_t kObjectBytesMax = std::size_t{128} << 10;  // The loop itself reads it.
  if (object.size() > kObjectBytesMax)
    return Status(ErrorCode::kTooLarge, "it has more than 128 KiB");
  JsonReader json(object);
  if (json.peek() != '{' && object != "[]") return wrong("expected an object");
  std::vector<Field> fields;
  BATON_RETURN_IF_ERROR(read_object(json, fields));
  if (!json.expect_end()) return json.error();
  return fields;
}

}  // namespace baton::http
