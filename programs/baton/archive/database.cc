#include "programs/baton/archive/database.h"

#include <string>
#include <utility>

#include "common/base/generations.h"
#include "programs/baton/archive/rows.h"

namespace baton::archive {
namespace {

constexpr const char* kTablesVersion = "1";

// Checks before it creates, since even CREATE ... IF NOT EXISTS needs the right to create.
constexpr const char* kCreateTables = R"(DO $$ BEGIN
  IF getdatabaseencoding() NOT IN ('UTF8', 'SQL_ASCII') THEN
    RAISE 'the database has the encoding %, but UTF8 is needed', getdatabaseencoding();
  END IF;
  PERFORM pg_advisory_xact_lock(hashtext('baton archive'));
  IF EXISTS (SELECT FROM pg_tables WHERE schemaname = 'baton' AND tablename = 'feed') THEN
    RETURN;
  END IF;
  IF to_regnamespace('baton') IS NULL THEN CREATE SCHEMA baton; END IF;

  CREATE TABLE baton.feed (
    version integer NOT NULL, cluster text NOT NULL, cursor text NOT NULL, written_at timestamptz);
  CREATE UNIQUE INDEX feed_has_one_row ON baton.feed ((true));
  ALTER TABLE baton.feed REPLICA IDENTITY FULL;
  CREATE TABLE baton.gaps (
    after_cursor text PRIMARY KEY, before_entry bigint NOT NULL, noticed_at timestamptz NOT NULL);
  CREATE TABLE baton.tasks (
    task bigint PRIMARY KEY, queue text, type text, name text, priority integer,
    state text NOT NULL, cause text NOT NULL, reason text,
    created_at timestamptz, ended_at timestamptz, created_by text, changed_by text);
  CREATE INDEX ON baton.tasks (ended_at);
  CREATE TABLE baton.attempts (
    task bigint, token bigint, consumer text, manager text,
    started_at timestamptz, ended_at timestamptz, cause text, reason text, claimed_by text,
    PRIMARY KEY (task, token));
  CREATE TABLE baton.results (
    task bigint PRIMARY KEY, content_type text, text text, bytes bytea, missing text,
    result_cut boolean, writer_killed boolean);
  CREATE TABLE baton.agents (
    agent text PRIMARY KEY, state text NOT NULL, since timestamptz,
    slots integer, types text[], labels text[]);
  CREATE TABLE baton.agent_events (
    entry bigint, n bigint, agent text NOT NULL, cause text NOT NULL, time timestamptz,
    PRIMARY KEY (entry, n));
END $$)";

// A subscriber stops altogether at the first row of a table that it does not have.
constexpr const char* kSpareSubscribers = R"(DO $$
DECLARE published boolean := EXISTS (SELECT FROM pg_publication WHERE puballtables);
BEGIN
  IF to_regclass('pg_publication_namespace') IS NOT NULL THEN  -- since PostgreSQL 15
    published := published
      OR EXISTS (SELECT FROM pg_publication_namespace WHERE pnnspid = to_regnamespace('baton'));
  END IF;
  IF published AND NOT EXISTS (SELECT FROM pg_tables WHERE schemaname = 'baton' AND tablename = 'feed')
     AND EXISTS (SELECT FROM pg_replication_slots
                 WHERE database = current_database() AND plugin = 'pgoutput') THEN
    RAISE 'this database would publish the new tables, which would stop its subscribers: run the '
      'output of baton archive --print-schema there, and then here';
  END IF;
END $$)";

// Logical replication refuses to update a table that has neither a primary key nor this. Only the
// owner can set it. It hardly waits for the lock, since readers would queue up behind it.
constexpr const char* kAllowReplication = R"(DO $$ BEGIN
  IF EXISTS (SELECT FROM pg_class WHERE oid = 'baton.feed'::regclass AND relreplident = 'd') THEN
    PERFORM set_config('lock_timeout', '100ms', true);
    ALTER TABLE baton.feed REPLICA IDENTITY FULL;
  END IF;
EXCEPTION WHEN insufficient_privilege OR lock_not_available THEN
  IF EXISTS (SELECT FROM pg_publication_tables JOIN pg_publication USING (pubname)
             WHERE schemaname = 'baton' AND tablename = 'feed' AND pubupdate)
     AND NOT EXISTS (SELECT FROM pg_index WHERE indrelid = 'baton.feed'::regclass AND indisprimary) THEN
    RAISE 'baton.feed is published and needs ALTER TABLE baton.feed REPLICA IDENTITY FULL: %', SQLERRM
      USING ERRCODE = SQLSTATE;
  END IF;
END $$)";

// One statement, so that an archiver that stalls holds no lock. Every insert joins `advanced`, which
// is empty if the cursor has moved.
constexpr const char* kWriteBatch = R"(WITH advanced AS (
  UPDATE baton.feed SET cursor = $3, written_at = now()
  WHERE cluster = $1 AND cursor = $2 RETURNING 1
), gaps AS (
  INSERT INTO baton.gaps SELECT $2, $4::bigint, now() FROM advanced WHERE $4::bigint > 0
), tasks AS (
  INSERT INTO baton.tasks AS stored
  SELECT r.* FROM advanced, json_populate_recordset(NULL::baton.tasks, $5) r
  ON CONFLICT (task) DO UPDATE SET
    state = excluded.state, cause = excluded.cause, reason = excluded.reason,
    ended_at = excluded.ended_at, name = coalesce(excluded.name, stored.name),
    priority = coalesce(excluded.priority, stored.priority))";
constexpr const char* kSetUser = ", changed_by = excluded.changed_by";
constexpr const char* kWriteOthers = R"(
), attempts AS (
  INSERT INTO baton.attempts AS stored
  SELECT r.* FROM advanced, json_populate_recordset(NULL::baton.attempts, $6) r
  ON CONFLICT (task, token) DO UPDATE SET  -- A restore ends claims whose real end is known here.
    ended_at = coalesce(stored.ended_at, excluded.ended_at),
    cause = coalesce(stored.cause, excluded.cause), reason = coalesce(stored.reason, excluded.reason)
  WHERE excluded.started_at IS NULL RETURNING 1
), agents AS (
  INSERT INTO baton.agents AS stored
  SELECT r.* FROM advanced, json_populate_recordset(NULL::baton.agents, $8) r
  ON CONFLICT (agent) DO UPDATE SET
    state = excluded.state, since = excluded.since, slots = coalesce(excluded.slots, stored.slots),
    types = coalesce(excluded.types, stored.types), labels = coalesce(excluded.labels, stored.labels)
), agent_events AS (
  INSERT INTO baton.agent_events
  SELECT r.* FROM advanced, json_populate_recordset(NULL::baton.agent_events, $9) r
), results AS (
  INSERT INTO baton.results
  SELECT r.* FROM advanced, json_populate_recordset(NULL::baton.results, $7) r
  ON CONFLICT (task) DO UPDATE SET  -- After a restore, a task may run again.
    content_type = excluded.content_type, text = excluded.text, bytes = excluded.bytes,
    missing = excluded.missing)";
constexpr const char* kSetMarks =
    ", result_cut = excluded.result_cut, writer_killed = excluded.writer_killed";
constexpr const char* kEndOfBatch = R"(
) SELECT (SELECT count(*) FROM attempts) < json_array_length($6) AS granted_twice FROM advanced)";

// Adds the columns that 0.2.0 lacked. Batches are written without them as well, so this gives way to
// missing rights, to readers, and to subscribers, which would stop at a column that they do not have.
constexpr const char* kAddColumns = R"(DO $$
DECLARE added record;
BEGIN
  PERFORM set_config('lock_timeout', '100ms', true);
  FOR added IN VALUES
      ('results', 'result_cut', 'ADD IF NOT EXISTS result_cut boolean, ADD IF NOT EXISTS writer_killed boolean'),
      ('tasks', 'changed_by', 'ADD IF NOT EXISTS created_by text, ADD IF NOT EXISTS changed_by text'),
      ('attempts', 'claimed_by', 'ADD IF NOT EXISTS claimed_by text') LOOP
    CONTINUE WHEN EXISTS (SELECT FROM pg_attribute WHERE attname = added.column2
                          AND attrelid = ('baton.' || added.column1)::regclass)
      OR EXISTS (SELECT FROM pg_publication_tables WHERE schemaname = 'baton' AND tablename = added.column1);
    BEGIN
      EXECUTE 'ALTER TABLE baton.' || added.column1 || ' ' || added.column3;
    EXCEPTION WHEN insufficient_privilege OR lock_not_available THEN
    END;
  END LOOP;
END $$)";
constexpr const char* kCountColumns = R"(SELECT
  count(*) FILTER (WHERE attrelid = 'baton.results'::regclass AND attname IN ('result_cut', 'writer_killed')),
  count(*) FILTER (WHERE attrelid = 'baton.tasks'::regclass AND attname = 'changed_by')
FROM pg_attribute WHERE attrelid IN ('baton.results'::regclass, 'baton.tasks'::regclass))";

}  // namespace

std::string schema_script() { return std::string(kCreateTables) + ";\n"; }

Result<Tables> open_database(Postgres& postgres, const ClusterId& cluster) {
  const std::string ours = to_string(cluster);
  BATON_RETURN_IF_ERROR(postgres.run(kSpareSubscribers).status());
  BATON_RETURN_IF_ERROR(postgres.run(kCreateTables).status());
  BATON_RETURN_IF_ERROR(postgres.run(kAllowReplication).status());
  BATON_RETURN_IF_ERROR(
      postgres
          .run("INSERT INTO baton.feed VALUES ($1, $2, '0.0') ON CONFLICT DO NOTHING",
               {kTablesVersion, ours})
          .status());
  BATON_ASSIGN_OR_RETURN(const Postgres::Row feed,
                         postgres.run("SELECT version, cluster, cursor FROM baton.feed"));
  if (feed.empty() || feed[0] != kTablesVersion)
    return Status(ErrorCode::kConflict, "the tables were made by another version of Baton");
  if (feed[1] != ours) {
    return Status(
        ErrorCode::kConflict,
        "the database belongs to cluster " + feed[1] + ", but this is cluster " + ours +
            ": use another database, or rename the schema baton. If this cluster was restored from "
            "a backup of that one and replaces it, run UPDATE baton.feed SET cluster = '" +
            ours + "'");
  }
  BATON_RETURN_IF_ERROR(postgres.run(kAddColumns).status());
  BATON_ASSIGN_OR_RETURN(const Postgres::Row counts, postgres.run(kCountColumns));
  BATON_ASSIGN_OR_RETURN(const client::EventCursor cursor, client::parse_event_cursor(feed[2]));
  return Tables{cursor, {counts.at(0) == "2", counts.at(1) == "1"}};
}

Status write_batch(Postgres& postgres, const ClusterId& cluster, const Batch& batch, Columns has) {
  const std::string statement = std::string(kWriteBatch) + (has.changed_by ? kSetUser : "") +
                                kWriteOthers + (has.marks ? kSetMarks : "") + kEndOfBatch;
  Rows rows = rows_of(batch.events);
  const Result<Postgres::Row> advanced = postgres.run(
      statement.c_str(),
      {to_string(cluster), to_string(batch.after), to_string(batch.cursor),
       std::to_string(batch.kept_from), std::move(rows.tasks), std::move(rows.attempts),
       std::move(rows.results), std::move(rows.agents), std::move(rows.agent_events)});
  if (!advanced.ok()) return advanced.status();
  if (advanced.value().empty()) return overtaken();
  if (advanced.value()[0] != "t") return {};
  return {ErrorCode::kDataLoss,
          std::string("a token was granted twice, so the rows of different tasks may be mixed; ") +
              kRestoreAdvice};
}

Status overtaken() {
  return Status(ErrorCode::kRetryLater,
                "another archiver writes to this database, or it was restored");
}

}  // namespace baton::archive
