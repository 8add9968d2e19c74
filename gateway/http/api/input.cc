#include "gateway/http/api/input.h"

#include <string>
#include <utility>

#include <nlohmann/json.hpp>

#include "common/base/limits.h"
#include "common/base/text/text_decoder.h"
#include "gateway/http/problem.h"

namespace baton::http {
namespace {

Status too_many_fields() {
  return wrong("more than " + std::to_string(Fields::kMax) +
               " fields: your own data belongs in 'payload'");
}

Status read_form(std::string_view text, std::vector<Field>& fields) {
  while (!text.empty()) {
    std::string_view pair = take_until(text, '&');
    if (pair.empty()) continue;
    if (fields.size() >= Fields::kMax) return too_many_fields();
    const bool bare = pair.find('=') == std::string_view::npos;  // "?dryRun"
    std::string name = percent_decoded(take_until(pair, '='), true);
    fields.push_back({std::move(name), bare ? "true" : percent_decoded(pair, true)});
  }
  return {};
}

// Receives the parser's events and turns nested values straight back into text. That way nesting
// uses no stack, keys keep their order, and numbers keep every digit.
class FieldCollector {
 public:
  explicit FieldCollector(Input& input) : input_(input), fields_(&input.fields) {}

  bool null() { return value("null"); }
  bool boolean(bool is) { return value(is ? "true" : "false"); }
  bool number_integer(std::int64_t number) { return value(std::to_string(number)); }
  bool number_unsigned(std::uint64_t number) { return value(std::to_string(number)); }
  bool number_float(double, const std::string& digits) { return value(digits); }
  bool binary(nlohmann::json::binary_t&) { return false; }

  bool string(std::string& text) {
    if (!in_object_) return misplaced();
    if (depth_ == 0) {
      fields_->back().text = text;
    } else {
      append_json_string(next_piece(), text);
    }
    return true;
  }

  bool key(std::string& name) {
    if (depth_ > 0) {
      append_json_string(next_piece(), name);
      fields_->back().text += ':';
      return true;
    }
    if (fields_->size() >= Fields::kMax) return fail(too_many_fields());
    fields_->push_back({name, ""});
    return true;
  }

  bool start_object(std::size_t) {
    if (std::exchange(in_object_, true)) return open("{");
    if (!input_.list) return true;
    if (input_.list->size() == kBatchItemsMax)
      return fail({ErrorCode::kTooLarge, "the list has more than 1,024 items"});
    const std::size_t usual = fields_->size();
    fields_ = &input_.list->emplace_back();
    fields_->reserve(usual);
    return true;
  }

  bool start_array(std::size_t) {
    if (in_object_) return open("[");
    if (input_.list) return misplaced();
    input_.list.emplace();
    return true;
  }

  bool end_object() { return close('}'); }
  bool end_array() { return close(']'); }

  bool parse_error(std::size_t, const std::string&, const nlohmann::json::exception& error) {
    std::string_view what = error.what();
    take_until(what, ' ');  // drop the library's error number
    std::string sentence = "the body is not JSON: " + std::string(what.substr(0, 240));
    if (what.find("unexpected '}'") != what.npos || what.find("unexpected ']'") != what.npos)
      sentence += ". Is there a comma before it?";
    if (what.ends_with("expected end of input"))
      sentence += ". Several objects go into one list: [{...}, {...}]";
    return fail(wrong(std::move(sentence)));
  }

  [[nodiscard]] const Status& status() const { return status_; }

 private:
  std::string& next_piece() {
    Field& field = fields_->back();
    field.json = true;
    if (!field.text.empty() &&
        std::string_view("{[:").find(field.text.back()) == std::string_view::npos)
      field.text += ',';
    return field.text;
  }

  bool value(std::string_view json) {
    if (!in_object_) return misplaced();
    next_piece() += json;
    return true;
  }

  bool open(std::string_view bracket) {
    ++depth_;
    return value(bracket);
  }

  bool close(char bracket) {
    if (depth_ == 0) {
      in_object_ = false;
    } else {
      --depth_;
      fields_->back().text += bracket;
    }
    return true;
  }

  bool misplaced() {
    return fail(
        wrong("the body must be an object such as {\"payload\": ...}, or a list of objects"));
  }
  bool fail(Status status) {
    status_ = std::move(status);
    return false;
  }

  Input& input_;
  std::vector<Field>* fields_;
  bool in_object_ = false;
  std::size_t depth_ = 0;  // nesting depth inside a field's value
  Status status_;
};

bool is_form(const Request& request, std::string_view body) {
  return body.find('=') < body.find_first_of("{[\"") &&
         lower_case(request.header("content-type"))
             .starts_with("application/x-www-form-urlencoded");
}

}  // namespace

Result<Input> read_input(const Request& request) {
  Input input;
  BATON_RETURN_IF_ERROR(read_form(request.query, input.fields));
  if (request.body.empty()) return input;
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
  // The parser would take a zero byte for the end.
  if (text.find('\0') != std::string::npos)
    return wrong("the body has zero bytes, as UTF-16 without a byte order mark does: send UTF-8");
  if (trimmed(text).empty()) return input;
  if (is_form(request, text)) {
    BATON_RETURN_IF_ERROR(read_form(trimmed(text), input.fields));
    return input;
  }
  FieldCollector collector(input);
  nlohmann::json::sax_parse(text, &collector);
  BATON_RETURN_IF_ERROR(collector.status());
  return input;
}

}  // namespace baton::http
