#include "programs/baton/outbox/row_check.h"

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <utility>

#include "common/base/ids.h"
#include "common/base/labels.h"
#include "common/base/limits.h"
#include "common/base/options/task_option_table.h"
#include "common/base/text/plain_text.h"
#include "gateway/http/api/fields.h"
#include "gateway/http/api/task_headers.h"

namespace baton::outbox {
namespace {

// Each option gets an `amount`, which the range of its rule limits: its number, its milliseconds, or
// its count of bytes or items. A malformed value has no amount. The forms are those that
// gateway/http/api/fields.cc reads, and the last CASE has the rules of task_option_checks.cc.
constexpr std::string_view kRowCheck = R"sql(
-- Refuses a row that can never become a task.
CREATE OR REPLACE FUNCTION baton.outbox_check_row() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  payload_max bigint := (SELECT payload_bytes_max FROM baton.outbox_limits);
  problem text;
  field text;
  given jsonb;
  rule jsonb;
  plain text COLLATE "C";
  items text[] COLLATE "C";
  amount numeric;
  amounts jsonb := '{}';
BEGIN
  problem := CASE
    WHEN NEW.queue IS NULL OR octet_length(NEW.queue) > @queue_max@ OR NEW.queue !~ '^[@queue_bytes@]+$'
      THEN 'the name of a queue must have 1 to @queue_max@ of the characters A-Z a-z 0-9 - _ . : / +'
    WHEN NEW.queue IN ('.', '..') THEN 'the name of a queue cannot be . or ..'
    WHEN NEW.payload IS NULL THEN 'the payload is NULL'
    WHEN octet_length(NEW.payload) > @payload_max@ THEN 'the payload has more than @payload_mib@ MiB'
    WHEN octet_length(NEW.payload) > payload_max THEN 'the payload has ' || octet_length(NEW.payload)
      || ' bytes, but the limit is ' || payload_max || ' (--payload-max of the managers)'
    WHEN octet_length(convert_to(NEW.key, 'UTF8')) NOT BETWEEN 1 AND @text_max@
      THEN 'the key must have 1 to @text_max@ bytes in UTF-8'
    WHEN jsonb_typeof(NEW.options) <> 'object' AND NEW.options <> '[]' THEN 'options must be a JSON object'
    WHEN NEW.options -> 'requestId' IS NOT NULL THEN 'requestId belongs in the column key'
  END;
  IF problem IS NULL AND NEW.options NOT IN ('{}', '[]') THEN
    PERFORM convert_to(NEW.options::text, 'UTF8');  -- The relay reads the options as UTF-8.
    FOR field, given IN SELECT * FROM jsonb_each(NEW.options) LOOP
      rule := '{@rules@}'::jsonb -> field;
      IF rule IS NULL THEN
        problem := 'options has the unknown name "' || left(field, 64) || '". Use the names of the REST API,'
          ' such as taskType. If a newer release of Baton has this option, run its `baton outbox init`';
        EXIT;
      END IF;
      CONTINUE WHEN given = 'null';
      plain := lower(btrim(translate(given #>> '{}', chr(9) || chr(10) || chr(13), '   ')) COLLATE "C");
      amount := NULL;
      CASE rule ->> 'kind'
      WHEN 'text' THEN
        IF jsonb_typeof(given) NOT IN ('object', 'array') THEN
          amount := octet_length(convert_to(given #>> '{}', 'UTF8'));
        END IF;
      WHEN 'count' THEN
        IF plain ~ '^-?@decimal@(e[-+]?[0-9]+)?$' THEN amount := plain; END IF;
        IF amount <> trunc(amount) THEN amount := NULL; END IF;
      WHEN 'duration' THEN
        IF plain ~ '^-?@decimal@(e[-+]?[0-9]+)?$' THEN
          amount := plain::numeric * 1000;
          IF amount > 0 THEN amount := greatest(round(amount), 1); END IF;
        ELSIF plain ~ '^(@decimal@ *(@units@) *)+$' THEN
          SELECT round(sum(part[1]::numeric * CASE WHEN part[2] ~ '^(ms|mil)' THEN 1 ELSE 1000 *
            (ARRAY[1::numeric, 60, 3600, 86400, 604800, 31536000])[strpos('smhdwy', left(part[2], 1))] END))
          INTO amount FROM regexp_matches(plain, '([0-9.]+) *([a-z]+)', 'g') part;
        END IF;
      WHEN 'time' THEN
        items := regexp_match(plain,
          '^([0-9]{4}-[0-9]{2}-[0-9]{2})[t ]([0-9]{2}:[0-9]{2}(:[0-9]{2}([.,][0-9]+)?)?)'
          ' *(z|utc|gmt|([-+ ])([0-9]{2}):?([0-9]{2})?)$');
        amount := floor(1000 * extract(epoch FROM items[1]::date + replace(items[2], ',', '.')::interval
          - coalesce((items[6] || items[7] || ':' || coalesce(items[8], '00'))::interval, '0')));
      WHEN 'word' THEN
        IF rule -> 'words' @> to_jsonb(plain) THEN amount := 0; END IF;
      WHEN 'tasks', 'labels' THEN
        items := regexp_split_to_array(regexp_replace(btrim(translate(plain, '[]"', '')), ',$', ''), ' *, *');
        IF plain = '' OR strpos(plain, '""') > 0 THEN
          NULL;  -- The text or an item is empty.
        ELSIF items = '{""}' THEN
          amount := 0;
        ELSIF rule ->> 'kind' = 'labels' THEN
          SELECT count(*) INTO amount FROM unnest(items) item
          HAVING bool_and(item ~ '^[@label_bytes@]{1,@label_max@}$');
        ELSE
          SELECT count(*) INTO amount
          FROM (SELECT CASE WHEN item ~ '^[0-9]+$' THEN item::numeric END AS id FROM unnest(items) item) ids
          HAVING count(DISTINCT id) = count(*)
            AND bool_and(div(id, @offsets@) BETWEEN 1 AND @shard_max@ AND mod(id, @offsets@) > 0);
        END IF;
      WHEN 'headers' THEN
        IF plain ~ '^[[{]' THEN given := (given #>> '{}')::jsonb; END IF;
        IF given IN ('{}', '[]') THEN
          amount := 0;
        ELSIF jsonb_typeof(given) = 'object' THEN
          SELECT coalesce(sum(octet_length(convert_to(key || (value #>> '{}'), 'UTF8'))), 0) INTO amount
          FROM jsonb_each(given)
          HAVING count(*) <= @headers_max@ AND bool_and(jsonb_typeof(value) IN ('string', 'null')
            AND octet_length(convert_to(key, 'UTF8')) BETWEEN 1 AND @text_max@);
        END IF;
      END CASE;
      IF (amount BETWEEN (rule ->> 'min')::numeric AND (rule ->> 'max')::numeric) IS NOT TRUE THEN
        problem := rule ->> 'problem';
        EXIT;
      END IF;
      amounts := amounts || jsonb_build_object(field, amount);
    END LOOP;
    problem := CASE
      WHEN problem IS NOT NULL THEN problem
      WHEN amounts -> 'backoffMin' > amounts -> 'backoffMax' AND amounts -> 'backoffMin' > '1'
        THEN 'backoff_min is longer than backoff_max'
      WHEN amounts -> 'runAt' > '0' AND (amounts -> 'delay' > '0' OR amounts -> 'maxDelay' > '0')
        THEN 'run_at excludes delay and max_delay'
      WHEN amounts -> 'maxDelay' > '0' AND amounts -> 'latest' IS NULL THEN 'max_delay needs latest'
      WHEN NEW.options ->> 'latest' <> NEW.options ->> 'orderKey'
        THEN 'latest is the ordering key of the task, so it excludes another order_key'
    END;
  END IF;
  IF problem IS NOT NULL THEN
    RAISE invalid_parameter_value USING MESSAGE = 'baton.enqueue: ' || problem;
  END IF;
  RETURN NEW;
END $$;
)sql";

struct OptionRule {
  std::string kind;
  std::uint64_t min = 0;
  std::uint64_t max = 0;
  std::string demand;      // Completes "OPTION must ...".
  std::string words = {};  // For the kind "word": the valid ones, as the items of a JSON array.
};

OptionRule rule_of_type(const ValueType& type) {
  const std::string max = std::to_string(type.max);
  switch (type.kind) {
    case ValueKind::kBoolean:
      return {"word", 0, 0, "be true or false", R"("true", "1", "yes", "false", "0", "no")"};
    case ValueKind::kChoice:
      return {"word", 0, 0, "be one of " + range_text(type),
              '"' + joined(type.words, R"(", ")") + '"'};
    case ValueKind::kDuration:  // The relay raises a shorter one to the minimum.
      return {"duration", 0, type.max,
              "be a duration from " +
                  range_text(value_types::duration(Millis(0), from_scalar<Millis>(type.max)))};
    case ValueKind::kTime:
      return {"time", type.min, type.max, "be a time with a zone, in " + range_text(type)};
    case ValueKind::kText:
    case ValueKind::kBytes:
      return {"text", type.min, type.max, "be a text of " + range_text(type) + " bytes in UTF-8"};
    case ValueKind::kTasks:
      return {"tasks", 0, type.max, "have at most " + max + " different ids of tasks"};
    case ValueKind::kLabels:
      return {"labels", 0, type.max,
              "have at most " + max + " labels, each with 1 to " + std::to_string(kLabelBytesMax) +
                  " of the characters A-Z a-z 0-9 - _ . : / + ="};
    default:
      return {"count", type.min, type.max, "be a whole number from " + range_text(type)};
  }
}

OptionRule rule_of_option(const TaskOption& option) {
  if (option.not_for_runs == task_option_table::kRunHasNoParent) {
    return {"word", 0, 0, "be unset, because a task from the outbox cannot have a parent",
            option.type.kind == ValueKind::kBoolean ? R"("false", "0", "no")" : ""};
  }
  if (option.is(&TaskOptions::uid))
    return {"word", 0, 0, "be unset, because the cluster gives a task from the outbox its uid"};
  if (option.is(&TaskOptions::latest))
    return rule_of_type(kTaskOptionOf<&TaskOptions::order_key>.type);
  if (!option.is(&TaskOptions::headers)) return rule_of_type(option.type);
  return {"headers", 0, http::kTextHeadersBytesMax,
          "be an object of at most " + std::to_string(http::Fields::kMax) +
              " strings, with names of 1 to " + std::to_string(kTaskTextBytesMax) +
              " bytes, and at most " + std::to_string(http::kTextHeadersBytesMax) +
              " bytes in all"};
}

std::string rule_as_json(std::string_view field, const std::string& title, const OptionRule& rule) {
  return "\n        \"" + std::string(field) + R"(": {"kind": ")" + rule.kind + R"(", "min": )" +
         std::to_string(rule.min) + R"(, "max": )" + std::to_string(rule.max) +
         (rule.words.empty() ? "" : R"(, "words": [)" + rule.words + "]") +
         ",\n          \"problem\": \"" + title + " must " + rule.demand + "\"}";
}

std::string rules_as_json() {
  std::string rules = rule_as_json("retryCount", "retryCount",
                                   rule_of_type(value_types::count(0, kMaxAttemptsMax - 1)));
  for (const TaskOption& option : kTaskOptions) {
    if (option.rest.empty() || option.is(&TaskOptions::key)) continue;
    // The message has the name of the argument of baton.enqueue(), and the name within `options`.
    std::string title(option.is(&TaskOptions::not_before) ? "run_at" : option.key);
    if (title.empty() || option.rest.starts_with(title)) {
      title = option.rest;
    } else {
      title.append(" (").append(option.rest).append(")");
    }
    rules.append(",").append(rule_as_json(option.rest, title, rule_of_option(option)));
  }
  return rules;
}

// Returns the inside of a regular expression's brackets, for the characters that `admits`.
std::string bytes_admitted_by(bool (*admits)(char)) {
  std::string bytes;
  for (char c = '~'; c > ' '; --c) {
    if (admits(c) && c != '-' && c != ':') bytes.insert(0, 1, c);
  }
  return bytes + (admits(':') ? ":" : "") + (admits('-') ? "-" : "");
}

}  // namespace

std::string row_check_function() {
  const std::initializer_list<std::pair<std::string_view, std::string>> values = {
      {"@rules@", rules_as_json()},
      {"@queue_max@", std::to_string(kQueueNameBytesMax)},
      {"@queue_bytes@", bytes_admitted_by(is_name_byte)},
      {"@payload_max@", std::to_string(kPayloadBytesHardMax)},
      {"@payload_mib@", std::to_string(kPayloadBytesHardMax >> 20)},
      {"@text_max@", std::to_string(kTaskTextBytesMax)},
      {"@label_max@", std::to_string(kLabelBytesMax)},
      {"@label_bytes@", bytes_admitted_by([](char c) { return validate_label({&c, 1}).ok(); })},
      {"@headers_max@", std::to_string(http::Fields::kMax)},
      {"@offsets@", std::to_string(kOffsetMax + 1)},
      {"@shard_max@", std::to_string(kShardIdMax)},
      {"@decimal@", "([0-9]+[.]?[0-9]*|[.][0-9]+)"},
      {"@units@", "[ywdhms]|ms|msec|(year|week|day|hr|hour|min|minute|sec|second|millisecond)s?"}};
  std::string sql(kRowCheck);
  for (const auto& [name, value] : values) {
    for (std::size_t at = sql.find(name); at != std::string::npos; at = sql.find(name, at))
      sql.replace(at, name.size(), value);
  }
  return sql;
}

}  // namespace baton::outbox
