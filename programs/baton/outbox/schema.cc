#include "programs/baton/outbox/schema.h"

#include <string_view>
#include <utility>

namespace baton::outbox {
namespace {

// CREATE SCHEMA IF NOT EXISTS would need a right on the database even if the schema exists.
constexpr const char* kCreateTables = R"(DO $$ BEGIN
  IF to_regnamespace('baton') IS NULL THEN CREATE SCHEMA baton; END IF;
END $$;

-- The rows that wait for the relay. A sequence with a larger cache would break their order.
CREATE TABLE IF NOT EXISTS baton.outbox (
  id bigint GENERATED ALWAYS AS IDENTITY (CACHE 1),
  enqueued_at timestamptz NOT NULL DEFAULT clock_timestamp(),
  queue text COLLATE "C" NOT NULL,
  key text NOT NULL,
  payload bytea NOT NULL,
  options jsonb NOT NULL,
  PRIMARY KEY (queue, id)
) WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 1000);

-- The rows that Baton has refused.
CREATE TABLE IF NOT EXISTS baton.outbox_refused (
  LIKE baton.outbox,
  refused_at timestamptz NOT NULL DEFAULT now(),
  reason text NOT NULL,
  PRIMARY KEY (id, refused_at)
);

-- The rows that may have been sent already, and are therefore sent before all others.
CREATE TABLE IF NOT EXISTS baton.outbox_batches (
  queue text COLLATE "C" PRIMARY KEY,
  batch uuid NOT NULL DEFAULT gen_random_uuid(),
  taken_at timestamptz NOT NULL DEFAULT now(),
  ids bigint[] NOT NULL
);
-- Compressing the ids takes longer than writing them. The condition spares a running relay the lock.
DO $$ BEGIN
  IF (SELECT attstorage <> 'e' FROM pg_attribute
      WHERE attrelid = 'baton.outbox_batches'::regclass AND attname = 'ids') THEN
    ALTER TABLE baton.outbox_batches ALTER ids SET STORAGE EXTERNAL;
  END IF;
END $$;

-- The relay that is active.
CREATE TABLE IF NOT EXISTS baton.outbox_lease (
  only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
  relay text NOT NULL,
  during tstzrange NOT NULL
);
)";

constexpr const char* kEnqueueStart =
    R"(LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  problem text;
BEGIN
  key := coalesce(key, options ->> 'requestId', gen_random_uuid()::text);
  problem := CASE
    WHEN queue IS NULL OR octet_length(queue) > 200 OR queue COLLATE "C" !~ '^[A-Za-z0-9_.:/+-]+$'
      THEN 'the name of a queue must have 1 to 200 of the characters A-Z a-z 0-9 - _ . : / +'
    WHEN payload IS NULL THEN 'the payload is NULL'
    WHEN octet_length(payload) > 16777216 THEN 'the payload has more than 16 MiB'
    WHEN octet_length(key) NOT BETWEEN 1 AND 200 THEN 'the key must have 1 to 200 bytes'
    WHEN jsonb_typeof(options) <> 'object' THEN 'options must be a JSON object'
  END;
  IF problem IS NOT NULL THEN
    RAISE invalid_parameter_value USING MESSAGE = 'baton.enqueue: ' || problem;
  END IF;
  IF delay < interval '0' THEN delay := interval '0'; END IF;
  options := (coalesce(options, '{}') - 'requestId') || jsonb_strip_nulls(jsonb_build_object()";

constexpr const char* kEnqueueEnd = R"());
  -- A database in SQL_ASCII would store bytes that the relay cannot read.
  PERFORM convert_to(key || options::text, 'UTF8');
  INSERT INTO baton.outbox (queue, key, payload, options) VALUES (queue, key, payload, options);
  RETURN key;
END $$;
)";

struct NamedArgument {
  std::string_view name;
  std::string_view type;
  std::string_view field;  // The name in the REST API, under which the row stores the value.
};

// Another list would create further overloads beside those in users' databases, and make every call
// ambiguous. A new option of tasks needs no entry, because `options` carries it.
constexpr NamedArgument kNamedArguments[] = {
    {"type", "text", "taskType"},
    {"key", "text", ""},
    {"name", "text", "taskName"},
    {"priority", "bigint", "priority"},
    {"delay", "interval", "delay"},
    {"run_at", "timestamptz", "runAt"},
    {"ttl", "interval", "ttl"},
    {"wait_timeout", "interval", "waitTimeout"},
    {"attempt_timeout", "interval", "executionTimeout"},
    {"total_timeout", "interval", "totalTimeout"},
    {"max_attempts", "bigint", "maxAttempts"},
    {"max_expiries", "bigint", "maxExpiries"},
    {"max_total_attempts", "bigint", "maxTotalAttempts"},
    {"backoff_min", "interval", "backoffMin"},
    {"backoff_max", "interval", "backoffMax"},
    {"order_key", "text", "orderKey"},
    {"latest", "text", "latest"},
    {"max_delay", "interval", "maxDelay"},
    {"fair_key", "text", "fairKey"},
    {"fair_weight", "bigint", "fairWeight"},
    {"labels", "text[]", "labels"},
    {"headers", "jsonb", "headers"},
    {"after", "text[]", "after"},
    {"on_failed", "text", "onFailed"},
    {"options", "jsonb", ""},
};

std::string enqueue_function(const std::string& payload_type, const std::string& body) {
  std::string declared = "queue text, payload " + payload_type;
  std::string types = "text, " + payload_type;
  for (const NamedArgument& argument : kNamedArguments) {
    declared.append(",\n  ").append(argument.name).append(" ").append(argument.type);
    declared += " DEFAULT NULL";
    types.append(", ").append(argument.type);
  }
  return "\nCREATE OR REPLACE FUNCTION baton.enqueue(" + declared + "\n) RETURNS text " + body +
         "REVOKE ALL ON FUNCTION baton.enqueue(" + types + ") FROM PUBLIC;\n";
}

std::string body_for_bytes() {
  std::string body = kEnqueueStart;
  std::string_view separator = "\n    '";
  for (const auto& [name, type, field] : kNamedArguments) {
    if (field.empty()) continue;
    body.append(std::exchange(separator, ",\n    '")).append(field).append("', ");
    const std::string value(name);
    body += type == "interval" ? "extract(epoch FROM " + value + ")" : value;
  }
  return body + kEnqueueEnd;
}

std::string body_for_text() {
  std::string body =
      "LANGUAGE plpgsql AS $$\nBEGIN\n"
      "  RETURN baton.enqueue(queue, convert_to(payload::text, 'UTF8')";
  for (const NamedArgument& argument : kNamedArguments) body.append(", ").append(argument.name);
  return body + ");\nEND $$;\n";
}

}  // namespace

std::string schema_script() {
  std::string script = kCreateTables + enqueue_function("bytea", body_for_bytes());
  for (const char* type : {"text", "json", "jsonb"})
    script += enqueue_function(type, body_for_text());
  return script;
}

std::string schema_statement() {
  return "DO $init$ BEGIN SET LOCAL client_min_messages = warning;\n"
         "PERFORM pg_advisory_xact_lock(hashtext('baton outbox init'));\n" +
         schema_script() + "END $init$";
}

}  // namespace baton::outbox
