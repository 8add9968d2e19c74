#include "programs/baton/outbox/schema.h"

#include <string_view>
#include <utility>

#include "programs/baton/outbox/row_check.h"

namespace baton::outbox {
namespace {

// The version is a function and not a row, which would collide with its copy on a subscriber. Raise it
// when tasks get a new option, or an older `init` would replace the check with one that refuses it.
constexpr const char* kRefuseNewerSchema = R"(DO $$ BEGIN
  IF to_regprocedure('baton.outbox_version()') IS NULL THEN RETURN; END IF;
  IF baton.outbox_version() > 2 THEN
    RAISE USING MESSAGE = 'a newer release of Baton has upgraded this outbox to version '
      || baton.outbox_version() || ', so it is left unchanged';
  END IF;
END $$;

)";
constexpr const char* kSetVersion = R"(
CREATE OR REPLACE FUNCTION baton.outbox_version() RETURNS integer LANGUAGE sql AS 'SELECT 2';
)";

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

-- The managers' --payload-max, as the active relay has last seen it. No publication includes an unlogged
-- table, so it cannot stop a subscriber that lacks it. After a crash, the relay fills it again.
CREATE UNLOGGED TABLE IF NOT EXISTS baton.outbox_limits (
  only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row),
  payload_bytes_max bigint NOT NULL
);
)";

constexpr const char* kRecordLimits = R"(
-- A relay states the limit in a setting when it renews its lease, or 0 if it has not reached a manager.
-- The relay of 0.4.0 states nothing. It would not keep the limit up to date, so the limit is removed.
-- If somebody has locked the limit, a later renewal records it.
CREATE OR REPLACE FUNCTION baton.outbox_record_limits() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '10ms' AS $$
DECLARE
  stated bigint := nullif(current_setting('baton.payload_bytes_max', true), '');
BEGIN
  IF TG_RELID <> 'baton.outbox_lease'::regclass OR stated = 0 THEN RETURN NULL; END IF;
  DELETE FROM baton.outbox_limits WHERE payload_bytes_max IS DISTINCT FROM stated;
  INSERT INTO baton.outbox_limits SELECT true, stated WHERE stated > 0 ON CONFLICT DO NOTHING;
  RETURN NULL;
EXCEPTION WHEN lock_not_available THEN
  RETURN NULL;
END $$;
)";

constexpr const char* kGuardRows = R"(
-- A relay reads only the rows of a recorded batch, and holds no lock on them. So an UPDATE of such a row
-- could be ignored or make a second task.
CREATE OR REPLACE FUNCTION baton.outbox_refuse_update() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
DECLARE
  own bigint := pg_current_xact_id()::text::bigint;
  -- This is the full id of the transaction that wrote the row, if that began after this one.
  writer bigint := own + ((OLD.xmin::text::bigint - own) & 4294967295);
BEGIN
  IF TG_RELID <> 'baton.outbox'::regclass THEN RETURN NEW; END IF;
  -- This locks the queue's record, or an empty one, so that no relay records a batch before the commit.
  -- It fails if the record is newer than the transaction's snapshot. No relay sees an uncommitted row.
  IF (CASE WHEN writer - own < 1e6 THEN pg_xact_status(writer::text::xid8) END) IS DISTINCT FROM 'in progress' THEN
    INSERT INTO baton.outbox_batches (queue, ids) VALUES (OLD.queue, '{}')
    ON CONFLICT (queue) DO UPDATE SET ids = '{}' WHERE false;
  END IF;
  IF EXISTS (SELECT FROM baton.outbox_batches WHERE queue = OLD.queue AND OLD.id = ANY (ids)) THEN
    RAISE feature_not_supported USING
      MESSAGE = 'row ' || OLD.id || ' of baton.outbox cannot be updated, because a relay may have sent it already',
      HINT = 'Stop the relays, delete the row, and enqueue it again. '
        'A row whose id is in baton.outbox_batches may have a task already.';
  END IF;
  RETURN NEW;
END $$;

-- After a TRUNCATE, new rows may get the ids of a recorded batch. They must not be taken for its rows.
-- A DELETE needs a current snapshot. A TRUNCATE does not, but fails if the statement empties both tables,
-- and must not wait for a relay of 0.4.0, which locks the batches first and then waits for the outbox.
CREATE OR REPLACE FUNCTION baton.outbox_forget_batches() RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '100ms' AS $$
BEGIN
  IF TG_RELID <> 'baton.outbox'::regclass THEN RETURN NULL; END IF;
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    BEGIN
      TRUNCATE baton.outbox_batches;
    EXCEPTION WHEN object_in_use OR lock_not_available THEN NULL;
    END;
  END IF;
  DELETE FROM baton.outbox_batches;
  RETURN NULL;
EXCEPTION WHEN serialization_failure OR lock_not_available THEN
  RETURN NULL;
END $$;
)";

constexpr const char* kCreateTriggers = R"(
DO $$
DECLARE
  usual_lock_timeout text := current_setting('lock_timeout');
  table_owner regrole := (SELECT relowner FROM pg_class WHERE oid = 'baton.outbox'::regclass);
  addition text;
  missing text[] := ARRAY(
    SELECT 'CREATE TRIGGER ' || name || ' ' || events || ' ON ' || target || ' FOR EACH ' || unit
      || ' EXECUTE FUNCTION baton.outbox_' || name || '()'
    FROM (VALUES
      ('check_row', 'BEFORE INSERT OR UPDATE OF queue, key, payload, options', 'baton.outbox', 'ROW'),
      ('refuse_update', 'BEFORE UPDATE OF id, queue, key, payload, options', 'baton.outbox', 'ROW'),
      ('forget_batches', 'AFTER TRUNCATE', 'baton.outbox', 'STATEMENT'),
      ('record_limits', 'AFTER INSERT OR UPDATE', 'baton.outbox_lease', 'ROW')
    ) wanted (name, events, target, unit)
    WHERE NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = target::regclass AND tgname = name));
BEGIN
  IF cardinality(missing) = 0 THEN RETURN; END IF;
  -- While this waits for the lock, nobody can enqueue. So it waits for only a moment at a time.
  SET LOCAL lock_timeout = '2s';
  LOOP
    BEGIN
      LOCK TABLE baton.outbox IN SHARE ROW EXCLUSIVE MODE;
      LOCK TABLE baton.outbox_limits;
      EXIT;
    EXCEPTION WHEN lock_not_available THEN
      RAISE WARNING 'waiting for the open transactions that have written to baton.outbox';
      PERFORM pg_sleep(1);
    END;
  END LOOP;
  PERFORM set_config('lock_timeout', usual_lock_timeout, true);
  FOREACH addition IN ARRAY missing LOOP EXECUTE addition; END LOOP;

  REVOKE ALL ON FUNCTION baton.outbox_check_row(), baton.outbox_record_limits(),
    baton.outbox_refuse_update(), baton.outbox_forget_batches() FROM PUBLIC;
  GRANT SELECT ON baton.outbox_limits TO PUBLIC;
  -- If an administrator upgrades the outbox, it stays with its owner.
  FOREACH addition IN ARRAY ARRAY['TABLE baton.outbox_limits', 'FUNCTION baton.outbox_version()',
      'FUNCTION baton.outbox_check_row()', 'FUNCTION baton.outbox_record_limits()',
      'FUNCTION baton.outbox_refuse_update()', 'FUNCTION baton.outbox_forget_batches()'] LOOP
    EXECUTE 'ALTER ' || addition || ' OWNER TO ' || table_owner;
  END LOOP;
END $$;
)";

constexpr const char* kEnqueueStart =
    R"(LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $$
BEGIN
  IF jsonb_typeof(options) <> 'object' THEN
    RAISE invalid_parameter_value USING MESSAGE = 'baton.enqueue: options must be a JSON object';
  END IF;
  key := coalesce(key, options ->> 'requestId', gen_random_uuid()::text);
  IF delay < interval '0' THEN delay := interval '0'; END IF;
  options := (coalesce(options, '{}') - 'requestId') || jsonb_strip_nulls(jsonb_build_object()";

constexpr const char* kEnqueueEnd = R"());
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
  // The trigger comes before baton.enqueue(), which checked the rows itself in version 1.
  std::string script = std::string(kRefuseNewerSchema) + kCreateTables + kSetVersion +
                       row_check_function() + kRecordLimits + kGuardRows + kCreateTriggers +
                       enqueue_function("bytea", body_for_bytes());
  for (const char* type : {"text", "json", "jsonb"})
    script += enqueue_function(type, body_for_text());
  return script;
}

std::string schema_statement() {
  return "DO $init$ BEGIN SET LOCAL client_min_messages = warning;\n"
         "SET LOCAL search_path = pg_catalog, pg_temp;\n"
         "PERFORM pg_advisory_xact_lock(hashtext('baton outbox init'));\n" +
         schema_script() + "END $init$";
}

}  // namespace baton::outbox
