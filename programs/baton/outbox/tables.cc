#include "programs/baton/outbox/tables.h"

#include <algorithm>
#include <limits>

#include "common/base/limits.h"
#include "common/base/text/base64.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/json_string.h"
#include "gateway/http/api/fields.h"
#include "gateway/http/api/input.h"
#include "gateway/http/api/task_fields.h"

namespace baton::outbox {
namespace {

// A statement and then the lease's renewal may each wait for a lock before the lease ends.
constexpr int kLockWaitsPerLease = 4;

// The table is empty one moment and huge the next, so the planner's statistics are always wrong.
// For the same reason, the statements scan the range of a batch's ids, and `IS TRUE` makes them look
// each row up in a hash table. In a join, the planner may compare every row with every id.
//
// With synchronous_commit=off, a row is visible before it is durable. The commit that records its
// batch therefore waits for the log, so that no task outlives its transaction in a crash.
//
// The relay limits its statements by its own timeout, and a shorter transaction_timeout would end the
// same batch again and again. The search path is kept for users' triggers, but may not replace now().
constexpr const char* kSettings = R"(
SELECT FROM set_config('enable_seqscan', 'off', true) a, set_config('enable_bitmapscan', 'off', true) b,
  set_config('enable_indexscan', 'on', true) c, set_config('jit', 'off', true) d,
  set_config('synchronous_commit', replace(current_setting('synchronous_commit'), 'off', 'on'), true) e,
  set_config('search_path', rtrim('pg_catalog,' || current_setting('search_path'), ', '), true) f,
  coalesce(CASE WHEN current_setting('transaction_timeout', true) <> '0'
    THEN set_config('transaction_timeout', '0', true) END) g)";

// Finds the first row of each queue from $1 on, without reading the rows behind it.
constexpr const char* kFirstRows = R"(
WITH RECURSIVE firsts AS (
  (SELECT queue, enqueued_at FROM baton.outbox WHERE queue >= $1 ORDER BY queue, id LIMIT 1)
  UNION ALL
  SELECT next.* FROM firsts, LATERAL (
    SELECT queue, enqueued_at FROM baton.outbox WHERE queue > firsts.queue
    ORDER BY queue, id LIMIT 1) next
))";

// A lease also ends when the server's clock goes far back. The setting is for the trigger that records
// the limit, which version 1 of the schema lacks.
//
// Row-level security hides rows without an error. If it applies, the last column is the condition, in
// SQL, under which the relay may read (r) and delete (d) a row. In it, NULL stands for each policy
// that refers to a column. So the condition is true for all rows, false for all rows, or NULL. It is
// also false if the relay might read a row that it cannot delete, and so send it again and again.
constexpr const char* kRenewLease = R"(, policies AS (
  SELECT polcmd::text, polpermissive, CASE WHEN strpos(polqual::text, '{VAR ') > 0
    THEN 'NULL /* ' || hashtext(test) || ' */' ELSE '(' || test || ') IS TRUE' END AS admits
  FROM pg_policy, pg_get_expr(polqual, polrelid) test
  WHERE polrelid = 'baton.outbox'::regclass AND EXISTS (
    SELECT FROM unnest(polroles) role WHERE role = 0 OR pg_has_role(nullif(role, 0), 'usage'))
), conditions AS (
  SELECT command,
    '(' || coalesce(string_agg(admits, ' OR ' ORDER BY admits) FILTER (WHERE polpermissive), 'false') || ') AND '
    || coalesce(string_agg(admits, ' AND ' ORDER BY admits) FILTER (WHERE NOT polpermissive), 'true') AS admits
  FROM (VALUES ('r'), ('d')) needed (command) LEFT JOIN policies ON polcmd IN ('*', command)
  GROUP BY command
), renewed AS (
  INSERT INTO baton.outbox_lease AS lease (relay, during)
  SELECT $2::text, tstzrange(now() - $3::interval, now() + $3::interval)
  FROM set_config('baton.payload_bytes_max', $4, true)
  ON CONFLICT (only_row) DO UPDATE SET relay = $2, during = excluded.during
  WHERE lease.relay = $2 OR NOT lease.during @> clock_timestamp() RETURNING 1
)
SELECT EXISTS (SELECT FROM renewed),
  (SELECT coalesce(max(greatest(extract(epoch FROM now()) - extract(epoch FROM greatest(enqueued_at, 'epoch')),
                                0.001)) * 1000, 0)::bigint FROM firsts),
  (SELECT count(*) FROM (SELECT FROM baton.outbox_refused LIMIT 10000) counted),
  to_regprocedure('baton.outbox_version()') IS NULL,
  (SELECT r.admits || CASE WHEN d.admits = r.admits THEN '' ELSE ' AND (' || d.admits || ') IS TRUE' END
   FROM conditions r, conditions d
   WHERE r.command = 'r' AND d.command = 'd' AND row_security_active('baton.outbox')))";

// A batch ends with the row that brings it to 2 MiB.
//
// All queues share the connection, so a statement waits only 10 ms for a row of one queue. It lowers
// lock_timeout only once it has the locks that all queues need: those on the tables, and here that on
// the lease, which other relays take for a moment. NOWAIT would need the right to update the rows.
//
// Every statement names the outbox before the batches, and so locks them in the order of a TRUNCATE.
constexpr const char* kTakeBatch = R"(
WITH locked_first AS (SELECT FROM baton.outbox), unfinished AS (
  SELECT batch, taken_at FROM baton.outbox_batches WHERE queue = $1
  AND EXISTS (SELECT FROM unnest(ids) wanted
              WHERE (SELECT true FROM baton.outbox WHERE queue = $1 AND id = wanted))
), sized AS (
  SELECT id, octet_length(payload) + octet_length(options::text) AS bytes
  FROM baton.outbox WHERE queue = $1 ORDER BY id LIMIT $2
), recorded AS (
  INSERT INTO baton.outbox_batches (queue, ids)
  SELECT $1, array_agg(id) FROM (
    SELECT id, sum(bytes) OVER (ORDER BY id ROWS UNBOUNDED PRECEDING) - bytes AS ahead FROM sized) s
  WHERE ahead < 2097152 AND NOT EXISTS (SELECT FROM unfinished)
    AND EXISTS (SELECT FROM baton.outbox_lease WHERE relay = $3 FOR SHARE)
  HAVING count(*) > 0 AND set_config('lock_timeout', '10ms', true) IS NOT NULL
  ON CONFLICT (queue) DO UPDATE SET batch = excluded.batch, taken_at = now(), ids = excluded.ids
  RETURNING batch, taken_at
)
SELECT batch, (extract(epoch FROM now() - taken_at) * 1000)::bigint
FROM (TABLE unfinished UNION ALL TABLE recorded) taken)";

// Reads about $6 bytes of a batch, beginning with row $3. If that row is still the version $4, the
// first $5 bytes of its payload are skipped. The last payload may be cut short.
constexpr const char* kReadBatch = R"(
WITH locked_first AS (SELECT FROM baton.outbox), wanted AS (
  SELECT unnest(ids) AS id FROM baton.outbox_batches WHERE queue = $1 AND batch = $2
), unread AS MATERIALIZED (
  SELECT id, key, options::text, payload, enqueued_at, xmin::text AS version,
    CASE WHEN id = $3 AND xmin::text = $4 THEN $5::integer ELSE 0 END AS skipped
  FROM baton.outbox WHERE queue = $1 AND (id IN (TABLE wanted)) IS TRUE
    AND id BETWEEN greatest($3, (SELECT min(id) FROM wanted)) AND (SELECT max(id) FROM wanted)
), placed AS (
  SELECT *, lead(id) OVER by_id AS next_id, $6 + bytes - sum(bytes) OVER by_id AS room
  FROM (SELECT *, 100 + octet_length(key || options) + octet_length(payload) - skipped AS bytes
        FROM unread) sized
  WINDOW by_id AS (ORDER BY id ROWS UNBOUNDED PRECEDING)
)
SELECT id, encode(substr(payload, skipped + 1, room::integer), 'base64'), key, options,
  skipped > 0, octet_length(payload), version, next_id, encode(timestamptz_send(enqueued_at), 'hex')
FROM placed WHERE room > 0 ORDER BY id)";

// Version 1 of the schema lets an INSERT store text that PostgreSQL cannot return as UTF-8.
constexpr const char* kRefuseUnreadable = R"(
DO $$ DECLARE suspect record; BEGIN
  FOR suspect IN SELECT * FROM (SELECT queue, id, queue || ' ' || key || options::text AS words
                                FROM baton.outbox) texts WHERE words ~ '[^ -~]' LOOP
    SET LOCAL lock_timeout = '10ms';
    BEGIN
      PERFORM convert_to(suspect.words, 'UTF8');
    EXCEPTION WHEN character_not_in_repertoire OR untranslatable_character THEN
      WITH deleted AS (DELETE FROM baton.outbox WHERE queue = suspect.queue AND id = suspect.id RETURNING *)
      INSERT INTO baton.outbox_refused (id, enqueued_at, queue, key, payload, options, reason)
      SELECT id, enqueued_at, queue, key, payload, options, SQLERRM FROM deleted;
    END;
  END LOOP;
END $$)";

// A database that has lost the batch, as in a failover, may have given its ids to other rows. So
// may a restarted sequence, and therefore each row must still have the time that was read. The
// batch stays recorded while any of its ids is left, because that row may have a task.
constexpr const char* kDeleteRows = R"(
WITH impatient AS (
  SELECT set_config('lock_timeout', '10ms', true)
), deleted AS (
  DELETE FROM baton.outbox
  WHERE queue = $1 AND id BETWEEN $4 AND $5 AND ((id, encode(timestamptz_send(enqueued_at), 'hex'))
    IN (SELECT * FROM unnest($3::bigint[], $7::text[]))) IS TRUE
  AND EXISTS (TABLE impatient)
  AND EXISTS (SELECT FROM baton.outbox_batches WHERE queue = $1 AND batch = $2) RETURNING *
), listed AS (
  SELECT unnest(ids) AS id FROM baton.outbox_batches WHERE queue = $1 AND batch = $2
), finished AS (
  DELETE FROM baton.outbox_batches WHERE queue = $1 AND batch = $2 AND $6 AND EXISTS (TABLE impatient)
  AND (SELECT count(*) FROM deleted) = (
    SELECT count(*) FROM baton.outbox WHERE queue = $1 AND (id IN (TABLE listed)) IS TRUE
    AND id BETWEEN (SELECT min(id) FROM listed) AND (SELECT max(id) FROM listed))
))";

// One of these two ends kDeleteRows.
constexpr const char* kKeepNone = " SELECT";
constexpr const char* kKeepRefused = R"(
INSERT INTO baton.outbox_refused (id, enqueued_at, queue, key, payload, options, reason)
SELECT id, enqueued_at, queue, key, payload, options, $8::jsonb ->> id::text
FROM deleted WHERE $8::jsonb ? id::text)";

Result<TaskOptions> options_of_row(std::string key, const std::string& json) {
  BATON_ASSIGN_OR_RETURN(std::vector<http::Field> members, http::read_members(json));
  members.push_back({.name = "requestId", .text = std::move(key)});
  http::Fields fields(std::move(members));
  TaskOptions options = http::read_task_options(fields);
  fields.require(!options.parent, "a task from the outbox cannot have a parent");
  fields.require(options.uid.empty(), "the cluster gives a task from the outbox its uid");
  BATON_RETURN_IF_ERROR(fields.check());
  return options;
}

}  // namespace

Tables::Tables(std::string url, Millis timeout, std::string relay)
    : postgres_(std::move(url), timeout, "baton outbox",
                {.preamble = kSettings,
                 .read_committed = true,
                 .writable_host = true,
                 .lock_timeout = timeout / kLockWaitsPerLease}),
      lease_(timeout),
      relay_(std::move(relay)) {}

Result<Survey> Tables::renew_lease(std::uint64_t payload_bytes_max) {
  const std::string statement = std::string(kFirstRows) + kRenewLease;
  BATON_ASSIGN_OR_RETURN(
      const auto row,
      postgres_.run(statement.c_str(), {"", relay_, std::to_string(lease_.count()) + " ms",
                                        std::to_string(payload_bytes_max)}));
  Survey survey{row.at(0) == "t", Millis(std::stoll(row.at(1))), std::stoull(row.at(2)),
                row.at(3) == "t"};
  survey.relayed = relayed_;
  if (!survey.has_lease) unsettled_.clear();  // The other relay repeats those batches.
  if (row.at(4).empty()) return survey;
  BATON_ASSIGN_OR_RETURN(const auto admitted, postgres_.run(("SELECT " + row.at(4)).c_str()));
  if (admitted.at(0) == "f") {
    BATON_RETURN_IF_ERROR(release_lease());
    return Status(ErrorCode::kDenied,
                  "row-level security keeps the relay from reading or deleting rows of "
                  "baton.outbox. " +
                      std::string(kHowToSeeAllRows));
  }
  survey.may_miss_rows = admitted.at(0) != "t";
  return survey;
}

Status Tables::release_lease() {
  return postgres_.run("DELETE FROM baton.outbox_lease WHERE relay = $1", {relay_}).status();
}

Result<std::vector<std::string>> Tables::queues_from(const std::string& first) {
  const std::string statement = std::string(kFirstRows) + " SELECT queue FROM firsts LIMIT $2";
  BATON_ASSIGN_OR_RETURN(auto rows,
                         read_text(statement.c_str(), {first, std::to_string(kQueuesPerScan)}));
  std::vector<std::string> queues;
  queues.reserve(rows.size());
  for (auto& row : rows) queues.push_back(std::move(row.at(0)));
  // Somebody else has deleted these rows.
  std::erase_if(unsettled_, [&](const auto& entry) {
    return entry.first >= first && queues.size() < kQueuesPerScan &&
           !std::ranges::binary_search(queues, entry.first);
  });
  return queues;
}

Result<Batch> Tables::take(const std::string& queue, std::uint64_t rows_max,
                           std::size_t bytes_max) {
  if (const auto left = unsettled_.find(queue); left != unsettled_.end())
    BATON_RETURN_IF_ERROR(settle(queue, left->second.batch, {}).status());
  BATON_ASSIGN_OR_RETURN(const auto taken,
                         postgres_.run(kTakeBatch, {queue, std::to_string(rows_max), relay_}));
  if (taken.empty()) return Batch();
  return read_more(queue, {taken.at(0), Millis(std::stoll(taken.at(1))), {}, Unread()}, bytes_max);
}

Result<Batch> Tables::read_more(const std::string& queue, Batch batch, std::size_t bytes_max) {
  std::optional<Unread> from = std::exchange(batch.unread, std::nullopt);
  if (!from) return batch;
  BATON_ASSIGN_OR_RETURN(auto rows,
                         read_text(kReadBatch, {queue, batch.id, from->first_id, from->row_version,
                                                std::to_string(from->payload_start.size()),
                                                std::to_string(bytes_max)}));
  for (auto& row : rows) {
    std::erase(row.at(1), '\n');
    BATON_ASSIGN_OR_RETURN(std::string payload, decode_base64(row.at(1)));
    if (row.at(4) == "t") payload = std::move(from->payload_start.append(payload));
    const std::uint64_t payload_bytes = std::stoull(row.at(5));
    if (payload_bytes > kPayloadBytesHardMax) {
      batch.rows.push_back({{std::move(row.at(0)), std::move(row.at(8))},
                            "",
                            Status(ErrorCode::kTooLarge, "the payload has more than " +
                                                             bytes_text(kPayloadBytesHardMax))});
    } else if (payload.size() < payload_bytes) {
      batch.unread = Unread{std::move(row.at(0)), std::move(row.at(6)), std::move(payload)};
      return batch;
    } else {
      batch.rows.push_back({{std::move(row.at(0)), std::move(row.at(8))},
                            std::move(payload),
                            options_of_row(std::move(row.at(2)), row.at(3))});
    }
  }
  if (!rows.empty() && !rows.back().at(7).empty()) batch.unread = Unread{rows.back().at(7)};
  return batch;
}

Result<std::vector<archive::Postgres::Row>> Tables::read_text(
    const char* statement, const std::vector<std::string>& parameters) {
  auto rows = postgres_.query(statement, parameters);
  if (!postgres_.failed_on_encoding()) return rows;
  BATON_RETURN_IF_ERROR(postgres_.run(kRefuseUnreadable).status());
  return postgres_.query(statement, parameters);
}

Result<std::uint64_t> Tables::settle(const std::string& queue, const std::string& batch,
                                     const Outcomes& outcomes) {
  Unsettled& left = unsettled_[queue];
  if (left.batch != batch) left = {batch, {}};
  Outcomes& all = left.outcomes;
  all.confirmed.insert(all.confirmed.end(), outcomes.confirmed.begin(), outcomes.confirmed.end());
  all.refused.insert(all.refused.end(), outcomes.refused.begin(), outcomes.refused.end());
  all.complete |= outcomes.complete;
  BATON_RETURN_IF_ERROR(delete_rows(queue, batch, all));
  relayed_ += all.confirmed.size();
  unsettled_.erase(queue);
  return relayed_;
}

Status Tables::delete_rows(const std::string& queue, const std::string& batch,
                           const Outcomes& outcomes) {
  std::string ids;
  std::string times;
  std::string reasons;
  std::int64_t lowest = std::numeric_limits<std::int64_t>::max();
  std::int64_t highest = std::numeric_limits<std::int64_t>::min();
  const auto add = [&](const RowId& id) {
    ids.append(ids.empty() ? "" : ",").append(id.number);
    times.append(times.empty() ? "" : ",").append(id.enqueued_at);
    const std::int64_t number = std::stoll(id.number);
    lowest = std::min(lowest, number);
    highest = std::max(highest, number);
  };
  for (const RowId& id : outcomes.confirmed) add(id);
  for (const auto& [id, reason] : outcomes.refused) {
    add(id);
    reasons.append(reasons.empty() ? "\"" : ",\"").append(id.number).append("\":");
    // A reason may quote a value that was decoded twice, and so has a NUL, which PostgreSQL refuses.
    append_json_string(reasons, reason.substr(0, reason.find('\0')));
  }
  std::vector<std::string> parameters = {queue,
                                         batch,
                                         "{" + ids + "}",
                                         std::to_string(lowest),
                                         std::to_string(highest),
                                         outcomes.complete ? "t" : "f",
                                         "{" + times + "}"};
  if (!reasons.empty()) parameters.push_back("{" + reasons + "}");
  const std::string statement =
      std::string(kDeleteRows) + (reasons.empty() ? kKeepNone : kKeepRefused);
  Status settled = postgres_.run(statement.c_str(), parameters).status();
  if (!postgres_.failed_on_encoding()) return settled;
  // A reason has a character that the database cannot store. Every encoding has ASCII.
  std::ranges::replace_if(parameters.back(), [](unsigned char byte) { return byte > 127; }, '?');
  return postgres_.run(statement.c_str(), parameters).status();
}

}  // namespace baton::outbox
