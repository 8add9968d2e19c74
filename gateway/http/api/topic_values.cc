#include "gateway/http/api/topic_values.h"

#include "common/base/text/json_reader.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/subject_pattern.h"
#include "gateway/http/problem.h"

namespace baton::http {
namespace {

// Unlike the items of other lists, a pattern may have brackets and quotes, and in JSON also commas.
Result<std::vector<std::string>> patterns_in(const Field& field) {
  std::vector<std::string> patterns;
  const auto has_room = [&] { return patterns.size() <= SubjectFilter::kPatternsMax; };
  JsonReader json(field.text);
  if (!field.json) {
    for (std::string_view rest = field.text; patterns.empty() || (!rest.empty() && has_room());)
      patterns.emplace_back(trimmed(take_until(rest, ',')));
  } else if (field.text != "[]") {
    if (!json.take('[')) return wrong("expected a list of patterns");
    for (bool more = true; more && has_room(); more = json.take(',')) {
      if (!json.read_string(patterns.emplace_back())) return wrong("a pattern must be a string");
    }
  }
  BATON_RETURN_IF_ERROR(SubjectFilter::parse(patterns).status());
  return patterns;
}

}  // namespace

Result<std::uint64_t> parse_long_count(std::string_view text) {
  const auto count = parse_typed_count(text);
  if (count && *count <= INT64_MAX) return *count;
  return wrong(in_quotes(text) + " is not a whole number from 0 to 2^63 - 1");
}

std::optional<client::TopicStart> read_topic_start(Fields& fields, Fields::Name name,
                                                   WallTime now) {
  auto given = fields.word(name);
  if (!given) return std::nullopt;
  if (const auto time = parse_typed_time(*given); time.ok())
    return client::TopicStart::at(time.value());
  if (const auto offset = parse_typed_count(*given)) given = std::to_string(*offset);
  return fields.judged(name, client::parse_topic_start(trimmed(*given), now));
}

std::vector<std::string> read_patterns(Fields& fields) {
  const Field* field = fields.find("match", /*as_list=*/true);
  if (field == nullptr) return {};
  return fields.judged("match", patterns_in(*field)).value_or(std::vector<std::string>());
}

JsonWriter& write_topic_event(JsonWriter& json, const client::TopicEvent& event) {
  json.number("offset", event.offset.value())
      .time("time", event.time)
      .text_if_any("subject", event.subject)
      .text_if_any("entity", event.entity);
  return event.deleted ? json.flag("deleted", true) : json.bytes("payload", event.payload);
}

}  // namespace baton::http
