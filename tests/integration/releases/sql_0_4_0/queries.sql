-- Queries as they were written for the tables of 0.4.0. Each is followed by its rows, once `baton archive` has copied all
-- that is in tests/formats/directories/0.4.0.

SELECT queue, state, count(*) FROM baton.tasks WHERE ended_at > timestamptz '2020-01-01 00:00Z' AND state <> 'void' AND queue <> 'bulk'
GROUP BY queue, state ORDER BY queue, state;
-- mail|cancelled|2
-- mail|done|5
-- mail|quarantined|1
-- printer|dead|1
-- printer|done|2
-- scripts|done|2
-- stubborn|dead|2
-- swept|cancelled|2

SELECT reason, count(*) FROM baton.attempts WHERE reason IS NOT NULL GROUP BY reason ORDER BY count DESC, reason;
-- exit code 1|2
-- no paper|1
-- no such person|1
-- tired|1

SELECT consumer, manager, cause, ended_at - started_at >= interval '0' FROM baton.attempts
WHERE task IN (SELECT task FROM baton.tasks WHERE name = 'moved') ORDER BY token;
-- ada|m1|migrated|t
-- bob|m2|ack|t

SELECT name, type, priority + 1, text::json ->> 'pages' FROM baton.tasks JOIN baton.results USING (task)
WHERE content_type = 'application/json' ORDER BY task;
-- |picture|10|
-- Zoë's report|pdf|8|3

SELECT queue, encode(bytes, 'hex') FROM baton.tasks JOIN baton.results USING (task) WHERE bytes IS NOT NULL AND missing IS NULL;
-- printer|fffe

SELECT state, cause, reason, created_at <= ended_at FROM baton.tasks WHERE queue = 'mail' AND state <> 'done' ORDER BY task;
-- ready|created||
-- delayed|created||
-- delayed|created||
-- cancelled|cancelled|a change of mind|t
-- ready|created||
-- ready|created||
-- quarantined|removed||t
-- cancelled|discarded||t

SELECT agent, state, slots, 'SHELL' = ANY (types), labels, since = (SELECT max(time) FROM baton.agent_events e WHERE e.agent = a.agent)
FROM baton.agents a WHERE labels @> '{gpu}' ORDER BY agent;
-- ada|down|2|t|{gpu}|t
-- bob|down|2|t|{gpu}|t

SELECT cause FROM baton.agent_events WHERE agent = 'bob' ORDER BY entry, n;
-- up
-- overloaded
-- recovered
-- draining
-- down

SELECT count(after_cursor), max(before_entry), max(noticed_at) FROM baton.gaps;
-- 0||

SELECT version >= 1, length(cluster), cursor ~ '^\d+\.\d+$', written_at IS NOT NULL FROM baton.feed;
-- t|32|t|t

SELECT count(*) FILTER (WHERE result_cut OR writer_killed), count(*) > 0 FROM baton.results;
-- 0|t

SELECT count(created_by), count(changed_by), count(claimed_by), count(*) > 0 FROM baton.tasks JOIN baton.attempts USING (task);
-- 0|0|0|t
