-- Calls of the outbox as they were written for 0.4.0, with each type of payload and every named argument.
-- Each call makes a task in the queue "enqueued". The times are so long that no task ends by itself.
SELECT baton.enqueue('enqueued', 'text', type => 'letter', key => gen_random_uuid()::text, name => 'Zoë', priority => 7,
  max_attempts => 2, max_expiries => 2, max_total_attempts => 3, backoff_min => '1 second', backoff_max => '1 minute',
  order_key => 'customer-7', fair_key => 'shop', fair_weight => 2, headers => '{"trace": "1"}');
SELECT baton.enqueue('enqueued', '{"a": 1}'::json, ttl => '3600 days', wait_timeout => '3600 days', attempt_timeout => '1 hour',
  total_timeout => '3600 days', options => '{"taskName": "by options"}');
SELECT baton.enqueue('enqueued', '{"b": 2}'::jsonb, latest => gen_random_uuid()::text, delay => '1 ms', max_delay => '1 second');
SELECT baton.enqueue('enqueued', '\x6279746573'::bytea, run_at => '2027-01-01 00:00Z', labels => '{}', after => '{}', on_failed => NULL);
