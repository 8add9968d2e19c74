#include "programs/baton/outbox/tables.h"

#include <algorithm>
#include <limits>

#include "common/base/text/base64.h"
#include "gateway/http/api/fields.h"
#include "gateway/http/api/input.h"
#include "gateway/http/api/task_fields.h"
#include "gateway/http/json_writer.h"

namespace baton::outbox {
namespace {

// The table is empty one moment and huge the next, so the planner's statistics are always wrong.
// For the same reason, the statements scan the range of a batch's ids, and `IS TRUE` makes them look
// each row up in a hash table. In a join, the planner may compare every row with every id.
//
// With synchronous_commit=off, a row is visible before it is durable. The commit that records its
// batch therefore waits for the log, so that no task outlives its transaction in a crash.
constexpr const char* kSettings =
    "SELECT FROM set_config('enable_seqscan', 'off', true) a, "
    "set_config('enable_bitmapscan', 'off', true) b, set_config('jit', 'off', true) c, "
    "set_config('synchronous_commit', "
    "replace(current_setting('synchronous_commit'), 'off', 'on'), true) d";

// Finds the first row of each queue after $1, without reading the rows behind it.
constexpr const char* kFirstRows = R"(
WITH RECURSIVE firsts AS (
  (SELECT queue, enqueued_at FROM baton.outbox WHERE queue > $1 ORDER BY queue, id LIMIT 1)
  UNION ALL
  SELECT next.* FROM firsts, LATERAL (
    SELECT queue, enqueued_at FROM baton.outbox WHERE queue > firsts.queue
    ORDER BY queue, id LIMIT 1) next
))";

// A lease also ends when the server's clock goes far back.
constexpr const char* kRenewLease = R"(, renewed AS (
  INSERT INTO baton.outbox_lease AS lease (relay, during)
  VALUES ($2, tstzrange(now() - $3::interval, now() + $3::interval))
  ON CONFLICT (only_row) DO UPDATE SET relay = $2, during = excluded.during
  WHERE lease.relay = $2 OR NOT lease.during @> clock_timestamp() RETURNING 1
)
SELECT EXISTS (SELECT FROM renewed),
  (SELECT greatest(extract(epoch FROM now() - min(enqueued_at)) * 1000, 0)::bigint FROM firsts),
  (SELECT count(*) FROM (SELECT FROM baton.outbox_refused LIMIT 10000) counted))";

// A batch ends with the row that brings it to 2 MiB.
constexpr const char* kTakeBatch = R"(
WITH unfinished AS (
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
  HAVING count(*) > 0
  ON CONFLICT (queue) DO UPDATE SET batch = excluded.batch, taken_at = now(), ids = excluded.ids
  RETURNING batch, taken_at
)
SELECT batch, (extract(epoch FROM now() - taken_at) * 1000)::bigint
FROM (TABLE unfinished UNION ALL TABLE recorded) taken)";

constexpr const char* kReadBatch = R"(
WITH wanted AS (SELECT unnest(ids) AS id FROM baton.outbox_batches WHERE queue = $1 AND batch = $2)
SELECT id, encode(payload, 'base64'), key, options FROM baton.outbox
WHERE queue = $1 AND id BETWEEN (SELECT min(id) FROM wanted) AND (SELECT max(id) FROM wanted)
  AND (id IN (TABLE wanted)) IS TRUE
ORDER BY id)";

// A database that has lost the batch, as in a failover, may have given its ids to other rows.
constexpr const char* kDeleteRows = R"(
WITH finished AS (
  DELETE FROM baton.outbox_batches WHERE queue = $1 AND batch = $2 AND $6
), deleted AS (
  DELETE FROM baton.outbox
  WHERE queue = $1 AND id BETWEEN $4 AND $5 AND (id IN (SELECT unnest($3::bigint[]))) IS TRUE
  AND EXISTS (SELECT FROM baton.outbox_batches WHERE queue = $1 AND batch = $2))";

// One of these two ends kDeleteRows. Returning the rows reads each of them again.
constexpr const char* kKeepNone = ") SELECT";
constexpr const char* kKeepRefused = R"( RETURNING *
)
INSERT INTO baton.outbox_refused (id, enqueued_at, queue, key, payload, options, reason)
SELECT id, enqueued_at, queue, key, payload, options, $7::jsonb ->> id::text
FROM deleted WHERE $7::jsonb ? id::text)";

Result<TaskOptions> options_of_row(std::string key, const std::string& json) {
  BATON_ASSIGN_OR_RETURN(std::vector<http::Field> members, http::read_members(json));
  members.push_back({.name = "requestId", .text = std::move(key)});
  http::Fields fields(std::move(members));
  TaskOptions options = http::read_task_options(fields);
  fields.require(!options.parent, "a task from the outbox cannot have a parent");
  BATON_RETURN_IF_ERROR(fields.check());
  return options;
}

}  // namespace

Tables::Tables(std::string url, Millis timeout, std::string relay)
    : postgres_(std::move(url), timeout, "baton outbox",
                {.preamble = kSettings, .read_committed = true, .writable_host = true}),
      lease_(timeout),
      relay_(std::move(relay)) {}

Result<Survey> Tables::renew_lease() {
  const std::string statement = std::string(kFirstRows) + kRenewLease;
  BATON_ASSIGN_OR_RETURN(
      const auto row,
      postgres_.run(statement.c_str(), {"", relay_, std::to_string(lease_.count()) + " ms"}));
  return Survey{row.at(0) == "t", Millis(std::stoll(row.at(1))), std::stoull(row.at(2))};
}

Status Tables::release_lease() {
  return postgres_.run("DELETE FROM baton.outbox_lease WHERE relay = $1", {relay_}).status();
}

Result<std::vector<std::string>> Tables::queues_after(const std::string& queue) {
  const std::string statement = std::string(kFirstRows) + " SELECT queue FROM firsts LIMIT $2";
  BATON_ASSIGN_OR_RETURN(
      auto rows, postgres_.query(statement.c_str(), {queue, std::to_string(kQueuesPerScan)}));
  std::vector<std::string> queues;
  queues.reserve(rows.size());
  for (auto& row : rows) queues.push_back(std::move(row.at(0)));
  return queues;
}

Result<Batch> Tables::take(const std::string& queue, std::uint64_t rows_max) {
  BATON_ASSIGN_OR_RETURN(const auto taken,
                         postgres_.run(kTakeBatch, {queue, std::to_string(rows_max), relay_}));
  if (taken.empty()) return Batch();
  Batch batch{taken.at(0), Millis(std::stoll(taken.at(1))), {}};
  BATON_ASSIGN_OR_RETURN(auto rows, postgres_.query(kReadBatch, {queue, batch.id}));
  batch.rows.reserve(rows.size());
  for (auto& row : rows) {
    std::erase(row.at(1), '\n');
    BATON_ASSIGN_OR_RETURN(std::string payload, decode_base64(row.at(1)));
    batch.rows.push_back({std::move(row.at(0)), std::move(payload),
                          options_of_row(std::move(row.at(2)), row.at(3))});
  }
  return batch;
}

Status Tables::settle(const std::string& queue, const std::string& batch,
                      const Outcomes& outcomes) {
  std::string ids;
  std::string reasons;
  std::int64_t lowest = std::numeric_limits<std::int64_t>::max();
  std::int64_t highest = std::numeric_limits<std::int64_t>::min();
  const auto add = [&](const std::string& id) {
    ids.append(ids.empty() ? "" : ",").append(id);
    const std::int64_t number = std::stoll(id);
    lowest = std::min(lowest, number);
    highest = std::max(highest, number);
  };
  for (const std::string& id : outcomes.confirmed) add(id);
  for (const auto& [id, reason] : outcomes.refused) {
    add(id);
    reasons.append(reasons.empty() ? "\"" : ",\"").append(id).append("\":");
    // A reason may quote a value that was decoded twice, and so has a NUL, which PostgreSQL refuses.
    http::append_json_string(reasons, reason.substr(0, reason.find('\0')));
  }
  std::vector<std::string> parameters = {queue,
                                         batch,
                                         "{" + ids + "}",
                                         std::to_string(lowest),
                                         std::to_string(highest),
                                         outcomes.complete ? "t" : "f"};
  if (!reasons.empty()) parameters.push_back("{" + reasons + "}");
  const std::string statement =
      std::string(kDeleteRows) + (reasons.empty() ? kKeepNone : kKeepRefused);
  return postgres_.run(statement.c_str(), parameters).status();
}

}  // namespace baton::outbox
