CREATE SCHEMA baton;

CREATE FUNCTION baton.enqueue(queue text, payload bytea, type text DEFAULT NULL::text, key text DEFAULT NULL::text, name text DEFAULT NULL::text, priority bigint DEFAULT NULL::bigint, delay interval DEFAULT NULL::interval, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, ttl interval DEFAULT NULL::interval, wait_timeout interval DEFAULT NULL::interval, attempt_timeout interval DEFAULT NULL::interval, total_timeout interval DEFAULT NULL::interval, max_attempts bigint DEFAULT NULL::bigint, max_expiries bigint DEFAULT NULL::bigint, max_total_attempts bigint DEFAULT NULL::bigint, backoff_min interval DEFAULT NULL::interval, backoff_max interval DEFAULT NULL::interval, order_key text DEFAULT NULL::text, latest text DEFAULT NULL::text, max_delay interval DEFAULT NULL::interval, fair_key text DEFAULT NULL::text, fair_weight bigint DEFAULT NULL::bigint, labels text[] DEFAULT NULL::text[], headers jsonb DEFAULT NULL::jsonb, after text[] DEFAULT NULL::text[], on_failed text DEFAULT NULL::text, options jsonb DEFAULT NULL::jsonb) RETURNS text
    LANGUAGE plpgsql SECURITY DEFINER
    SET search_path TO 'pg_catalog', 'pg_temp'
    AS $_$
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
  options := (coalesce(options, '{}') - 'requestId') || jsonb_strip_nulls(jsonb_build_object(
    'taskType', type,
    'taskName', name,
    'priority', priority,
    'delay', extract(epoch FROM delay),
    'runAt', run_at,
    'ttl', extract(epoch FROM ttl),
    'waitTimeout', extract(epoch FROM wait_timeout),
    'executionTimeout', extract(epoch FROM attempt_timeout),
    'totalTimeout', extract(epoch FROM total_timeout),
    'maxAttempts', max_attempts,
    'maxExpiries', max_expiries,
    'maxTotalAttempts', max_total_attempts,
    'backoffMin', extract(epoch FROM backoff_min),
    'backoffMax', extract(epoch FROM backoff_max),
    'orderKey', order_key,
    'latest', latest,
    'maxDelay', extract(epoch FROM max_delay),
    'fairKey', fair_key,
    'fairWeight', fair_weight,
    'labels', labels,
    'headers', headers,
    'after', after,
    'onFailed', on_failed));
  -- A database in SQL_ASCII would store bytes that the relay cannot read.
  PERFORM convert_to(key || options::text, 'UTF8');
  INSERT INTO baton.outbox (queue, key, payload, options) VALUES (queue, key, payload, options);
  RETURN key;
END $_$;

CREATE FUNCTION baton.enqueue(queue text, payload json, type text DEFAULT NULL::text, key text DEFAULT NULL::text, name text DEFAULT NULL::text, priority bigint DEFAULT NULL::bigint, delay interval DEFAULT NULL::interval, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, ttl interval DEFAULT NULL::interval, wait_timeout interval DEFAULT NULL::interval, attempt_timeout interval DEFAULT NULL::interval, total_timeout interval DEFAULT NULL::interval, max_attempts bigint DEFAULT NULL::bigint, max_expiries bigint DEFAULT NULL::bigint, max_total_attempts bigint DEFAULT NULL::bigint, backoff_min interval DEFAULT NULL::interval, backoff_max interval DEFAULT NULL::interval, order_key text DEFAULT NULL::text, latest text DEFAULT NULL::text, max_delay interval DEFAULT NULL::interval, fair_key text DEFAULT NULL::text, fair_weight bigint DEFAULT NULL::bigint, labels text[] DEFAULT NULL::text[], headers jsonb DEFAULT NULL::jsonb, after text[] DEFAULT NULL::text[], on_failed text DEFAULT NULL::text, options jsonb DEFAULT NULL::jsonb) RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN baton.enqueue(queue, convert_to(payload::text, 'UTF8'), type, key, name, priority, delay, run_at, ttl, wait_timeout, attempt_timeout, total_timeout, max_attempts, max_expiries, max_total_attempts, backoff_min, backoff_max, order_key, latest, max_delay, fair_key, fair_weight, labels, headers, after, on_failed, options);
END $$;

CREATE FUNCTION baton.enqueue(queue text, payload jsonb, type text DEFAULT NULL::text, key text DEFAULT NULL::text, name text DEFAULT NULL::text, priority bigint DEFAULT NULL::bigint, delay interval DEFAULT NULL::interval, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, ttl interval DEFAULT NULL::interval, wait_timeout interval DEFAULT NULL::interval, attempt_timeout interval DEFAULT NULL::interval, total_timeout interval DEFAULT NULL::interval, max_attempts bigint DEFAULT NULL::bigint, max_expiries bigint DEFAULT NULL::bigint, max_total_attempts bigint DEFAULT NULL::bigint, backoff_min interval DEFAULT NULL::interval, backoff_max interval DEFAULT NULL::interval, order_key text DEFAULT NULL::text, latest text DEFAULT NULL::text, max_delay interval DEFAULT NULL::interval, fair_key text DEFAULT NULL::text, fair_weight bigint DEFAULT NULL::bigint, labels text[] DEFAULT NULL::text[], headers jsonb DEFAULT NULL::jsonb, after text[] DEFAULT NULL::text[], on_failed text DEFAULT NULL::text, options jsonb DEFAULT NULL::jsonb) RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN baton.enqueue(queue, convert_to(payload::text, 'UTF8'), type, key, name, priority, delay, run_at, ttl, wait_timeout, attempt_timeout, total_timeout, max_attempts, max_expiries, max_total_attempts, backoff_min, backoff_max, order_key, latest, max_delay, fair_key, fair_weight, labels, headers, after, on_failed, options);
END $$;

CREATE FUNCTION baton.enqueue(queue text, payload text, type text DEFAULT NULL::text, key text DEFAULT NULL::text, name text DEFAULT NULL::text, priority bigint DEFAULT NULL::bigint, delay interval DEFAULT NULL::interval, run_at timestamp with time zone DEFAULT NULL::timestamp with time zone, ttl interval DEFAULT NULL::interval, wait_timeout interval DEFAULT NULL::interval, attempt_timeout interval DEFAULT NULL::interval, total_timeout interval DEFAULT NULL::interval, max_attempts bigint DEFAULT NULL::bigint, max_expiries bigint DEFAULT NULL::bigint, max_total_attempts bigint DEFAULT NULL::bigint, backoff_min interval DEFAULT NULL::interval, backoff_max interval DEFAULT NULL::interval, order_key text DEFAULT NULL::text, latest text DEFAULT NULL::text, max_delay interval DEFAULT NULL::interval, fair_key text DEFAULT NULL::text, fair_weight bigint DEFAULT NULL::bigint, labels text[] DEFAULT NULL::text[], headers jsonb DEFAULT NULL::jsonb, after text[] DEFAULT NULL::text[], on_failed text DEFAULT NULL::text, options jsonb DEFAULT NULL::jsonb) RETURNS text
    LANGUAGE plpgsql
    AS $$
BEGIN
  RETURN baton.enqueue(queue, convert_to(payload::text, 'UTF8'), type, key, name, priority, delay, run_at, ttl, wait_timeout, attempt_timeout, total_timeout, max_attempts, max_expiries, max_total_attempts, backoff_min, backoff_max, order_key, latest, max_delay, fair_key, fair_weight, labels, headers, after, on_failed, options);
END $$;

CREATE TABLE baton.outbox (
    id bigint NOT NULL,
    enqueued_at timestamp with time zone DEFAULT clock_timestamp() NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL,
    payload bytea NOT NULL,
    options jsonb NOT NULL
)
WITH (autovacuum_vacuum_scale_factor='0', autovacuum_vacuum_threshold='1000');

CREATE TABLE baton.outbox_batches (
    queue text NOT NULL COLLATE pg_catalog."C",
    batch uuid DEFAULT gen_random_uuid() NOT NULL,
    taken_at timestamp with time zone DEFAULT now() NOT NULL,
    ids bigint[] NOT NULL
);
ALTER TABLE ONLY baton.outbox_batches ALTER COLUMN ids SET STORAGE EXTERNAL;

ALTER TABLE baton.outbox ALTER COLUMN id ADD GENERATED ALWAYS AS IDENTITY (
    SEQUENCE NAME baton.outbox_id_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1
);

CREATE TABLE baton.outbox_lease (
    only_row boolean DEFAULT true NOT NULL,
    relay text NOT NULL,
    during tstzrange NOT NULL,
    CONSTRAINT outbox_lease_only_row_check CHECK (only_row)
);

CREATE TABLE baton.outbox_refused (
    id bigint NOT NULL,
    enqueued_at timestamp with time zone NOT NULL,
    queue text NOT NULL COLLATE pg_catalog."C",
    key text NOT NULL,
    payload bytea NOT NULL,
    options jsonb NOT NULL,
    refused_at timestamp with time zone DEFAULT now() NOT NULL,
    reason text NOT NULL
);

INSERT INTO baton.outbox OVERRIDING SYSTEM VALUE VALUES
	(2, '2027-01-02 02:30:24.872171+00', 'unconfirmed', '3c42ba2a-c708-4bae-9b84-fdca24352181', '\x78', '{}'),
	(34, '2027-01-02 02:30:26.50136+00', 'enqueued', '5308c8a1-e01a-4e0e-b285-f54e2806c447', '\x74657874', '{"fairKey": "shop", "headers": {"trace": "1"}, "orderKey": "customer-7", "priority": 7, "taskName": "Zoë", "taskType": "letter", "backoffMax": 60.000000, "backoffMin": 1.000000, "fairWeight": 2, "maxAttempts": 2, "maxExpiries": 2, "maxTotalAttempts": 3}'),
	(35, '2027-01-02 02:30:26.502485+00', 'enqueued', 'f037cf18-413b-41cc-945c-45ce5f04e8f3', '\x7b2261223a20317d', '{"ttl": 311040000.000000, "taskName": "by options", "waitTimeout": 311040000.000000, "totalTimeout": 311040000.000000, "executionTimeout": 3600.000000}'),
	(36, '2027-01-02 02:30:26.51479+00', 'enqueued', 'f62abe48-470b-4c46-bc92-165d6d97f4a4', '\x7b2262223a20327d', '{"delay": 0.001000, "latest": "0e020594-a87d-451f-8fef-776e66c239ec", "maxDelay": 1.000000}'),
	(37, '2027-01-02 02:30:26.520567+00', 'enqueued', '7ac8d498-2f40-4fc8-8d77-3d98f89597e9', '\x6279746573', '{"after": [], "runAt": "2027-01-01T00:00:00+00:00", "labels": []}');

INSERT INTO baton.outbox_batches VALUES
	('unconfirmed', '0a9172c9-e16e-4935-acda-cb055fac836d', '2027-01-02 02:30:24.987547+00', '{2}');

INSERT INTO baton.outbox_lease VALUES
	(true, '10032679644280725287', '["2027-01-02 02:30:14.344528+00","2027-01-02 02:30:34.344528+00")');

INSERT INTO baton.outbox_refused VALUES
	(1, '2027-01-02 02:30:24.113136+00', 'refused', 'f61d57c7-ba39-4340-8fd9-2f4840b26a3e', '\x78', '{"priority": 99}', '2027-01-02 02:30:24.59031+00', 'priority: ''99'' is not a whole number from 1 to 10');

SELECT pg_catalog.setval('baton.outbox_id_seq', 37, true);

ALTER TABLE ONLY baton.outbox_batches
    ADD CONSTRAINT outbox_batches_pkey PRIMARY KEY (queue);

ALTER TABLE ONLY baton.outbox_lease
    ADD CONSTRAINT outbox_lease_pkey PRIMARY KEY (only_row);

ALTER TABLE ONLY baton.outbox
    ADD CONSTRAINT outbox_pkey PRIMARY KEY (queue, id);

ALTER TABLE ONLY baton.outbox_refused
    ADD CONSTRAINT outbox_refused_pkey PRIMARY KEY (id, refused_at);

REVOKE ALL ON FUNCTION baton.enqueue(queue text, payload bytea, type text, key text, name text, priority bigint, delay interval, run_at timestamp with time zone, ttl interval, wait_timeout interval, attempt_timeout interval, total_timeout interval, max_attempts bigint, max_expiries bigint, max_total_attempts bigint, backoff_min interval, backoff_max interval, order_key text, latest text, max_delay interval, fair_key text, fair_weight bigint, labels text[], headers jsonb, after text[], on_failed text, options jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION baton.enqueue(queue text, payload json, type text, key text, name text, priority bigint, delay interval, run_at timestamp with time zone, ttl interval, wait_timeout interval, attempt_timeout interval, total_timeout interval, max_attempts bigint, max_expiries bigint, max_total_attempts bigint, backoff_min interval, backoff_max interval, order_key text, latest text, max_delay interval, fair_key text, fair_weight bigint, labels text[], headers jsonb, after text[], on_failed text, options jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION baton.enqueue(queue text, payload jsonb, type text, key text, name text, priority bigint, delay interval, run_at timestamp with time zone, ttl interval, wait_timeout interval, attempt_timeout interval, total_timeout interval, max_attempts bigint, max_expiries bigint, max_total_attempts bigint, backoff_min interval, backoff_max interval, order_key text, latest text, max_delay interval, fair_key text, fair_weight bigint, labels text[], headers jsonb, after text[], on_failed text, options jsonb) FROM PUBLIC;

REVOKE ALL ON FUNCTION baton.enqueue(queue text, payload text, type text, key text, name text, priority bigint, delay interval, run_at timestamp with time zone, ttl interval, wait_timeout interval, attempt_timeout interval, total_timeout interval, max_attempts bigint, max_expiries bigint, max_total_attempts bigint, backoff_min interval, backoff_max interval, order_key text, latest text, max_delay interval, fair_key text, fair_weight bigint, labels text[], headers jsonb, after text[], on_failed text, options jsonb) FROM PUBLIC;
