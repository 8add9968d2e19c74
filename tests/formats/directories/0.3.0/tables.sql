CREATE SCHEMA baton;

CREATE TABLE baton.agent_events (
    entry bigint NOT NULL,
    n bigint NOT NULL,
    agent text NOT NULL,
    cause text NOT NULL,
    "time" timestamp with time zone
);

CREATE TABLE baton.agents (
    agent text NOT NULL,
    state text NOT NULL,
    since timestamp with time zone,
    slots integer,
    types text[],
    labels text[]
);

CREATE TABLE baton.results (
    task bigint NOT NULL,
    content_type text,
    text text,
    bytes bytea,
    missing text,
    result_cut boolean,
    writer_killed boolean
);

CREATE TABLE baton.tasks (
    task bigint NOT NULL,
    queue text,
    type text,
    name text,
    priority integer,
    state text NOT NULL,
    cause text NOT NULL,
    reason text,
    created_at timestamp with time zone,
    ended_at timestamp with time zone,
    created_by text,
    changed_by text
);

CREATE VIEW baton.answers AS
 SELECT tasks.task,
    tasks.queue,
    tasks.type,
    tasks.name,
    tasks.priority,
    tasks.state,
    tasks.cause,
    tasks.reason,
    tasks.created_at,
    tasks.ended_at,
    tasks.created_by,
    tasks.changed_by,
    results.content_type,
    results.text,
    results.bytes,
    results.missing,
    results.result_cut,
    results.writer_killed
   FROM (baton.tasks
     JOIN baton.results USING (task));

CREATE TABLE baton.attempts (
    task bigint NOT NULL,
    token bigint NOT NULL,
    consumer text,
    manager text,
    started_at timestamp with time zone,
    ended_at timestamp with time zone,
    cause text,
    reason text,
    claimed_by text
);

CREATE TABLE baton.feed (
    version integer NOT NULL,
    cluster text NOT NULL,
    cursor text NOT NULL,
    written_at timestamp with time zone
);

ALTER TABLE ONLY baton.feed REPLICA IDENTITY FULL;

CREATE TABLE baton.gaps (
    after_cursor text NOT NULL,
    before_entry bigint NOT NULL,
    noticed_at timestamp with time zone NOT NULL
);

INSERT INTO baton.agent_events VALUES
	(148, 1, 'ada', 'up', '2026-12-30 22:01:26.257+00'),
	(165, 1, 'bob', 'up', '2026-12-30 22:01:26.956+00'),
	(177, 1, 'bob', 'overloaded', '2026-12-30 22:01:27.453+00'),
	(180, 1, 'bob', 'recovered', '2026-12-30 22:01:27.52+00'),
	(181, 1, 'bob', 'draining', '2026-12-30 22:01:27.601+00'),
	(183, 1, 'bob', 'down', '2026-12-30 22:01:27.611+00'),
	(247, 1, 'ada', 'down', '2026-12-30 22:01:33.1+00');

INSERT INTO baton.agents VALUES
	('ada', 'down', '2026-12-30 22:01:33.1+00', 2, '{SHELL}', '{gpu}'),
	('bob', 'down', '2026-12-30 22:01:27.611+00', 2, '{SHELL}', '{gpu}');

INSERT INTO baton.attempts VALUES
	(35184372088834, 4503599627370497, 'pid-24397', 'm1', '2026-12-30 22:01:20.292+00', '2026-12-30 22:01:20.453+00', 'ack', NULL, NULL),
	(35184372088835, 4503599627370498, 'pid-24397', 'm1', '2026-12-30 22:01:20.453+00', '2026-12-30 22:01:21.035+00', 'ack', NULL, NULL),
	(35184372088836, 4503599627370499, 'pid-24397', 'm1', '2026-12-30 22:01:20.453+00', '2026-12-30 22:01:21.077+00', 'ack', NULL, NULL),
	(35184372088837, 4503599627370500, 'pid-24397', 'm1', '2026-12-30 22:01:21.035+00', '2026-12-30 22:01:21.155+00', 'ack', NULL, NULL),
	(35184372088838, 4503599627370501, 'pid-24397', 'm1', '2026-12-30 22:01:21.077+00', '2026-12-30 22:01:21.2+00', 'ack', NULL, NULL),
	(35184372088839, 4503599627370502, 'pid-24397', 'm1', '2026-12-30 22:01:21.077+00', '2026-12-30 22:01:21.246+00', 'ack', NULL, NULL),
	(17592186044417, 4503599627370503, 'pid-24573', 'm3', '2026-12-30 22:01:21.925+00', '2026-12-30 22:01:21.986+00', 'ack', NULL, NULL),
	(17592186044418, 4503599627370504, 'pid-24573', 'm3', '2026-12-30 22:01:21.986+00', '2026-12-30 22:01:22.025+00', 'ack', NULL, NULL),
	(17592186044419, 4503599627370505, 'pid-24573', 'm3', '2026-12-30 22:01:22.025+00', '2026-12-30 22:01:22.056+00', 'ack', NULL, NULL),
	(35184372088840, 4503599627370506, 'pid-24688', 'm1', '2026-12-30 22:01:22.348+00', '2026-12-30 22:01:22.557+00', 'ack', NULL, NULL),
	(17592186044420, 4503599627370507, 'pid-24868', 'm2', '2026-12-30 22:01:22.774+00', '2026-12-30 22:01:22.787+00', 'killed', 'no such person', NULL),
	(17592186044421, 4503599627370508, 'pid-24868', 'm2', '2026-12-30 22:01:22.787+00', '2026-12-30 22:01:22.811+00', 'nack', 'exit code 1', NULL),
	(17592186044421, 4503599627370509, 'pid-24868', 'm2', '2026-12-30 22:01:22.82+00', '2026-12-30 22:01:22.831+00', 'attempts_spent', 'exit code 1', NULL),
	(17592186044422, 4503599627370510, 'pid-24886', 'm2', '2026-12-30 22:01:23.465+00', '2026-12-30 22:01:23.501+00', 'nack', 'tired', NULL),
	(17592186044423, 4503599627370511, 'pid-24894', 'm2', '2026-12-30 22:01:23.694+00', '2026-12-30 22:01:23.765+00', 'ack', NULL, NULL),
	(17592186044427, 4503599627370512, 'pid-24954', 'm2', '2026-12-30 22:01:24.677+00', '2026-12-30 22:01:24.73+00', 'ack', NULL, NULL),
	(17592186044429, 4503599627370513, 'pid-24970', 'm2', '2026-12-30 22:01:25.15+00', '2026-12-30 22:01:25.174+00', 'attempts_spent', 'no paper', NULL),
	(35184372088848, 4503599627370514, 'pid-24978', 'm3', '2026-12-30 22:01:25.44+00', '2026-12-30 22:01:25.467+00', 'ack', NULL, NULL),
	(17592186044430, 4503599627370515, 'pid-24987', 'm2', '2026-12-30 22:01:25.624+00', '2026-12-30 22:01:25.665+00', 'ack', NULL, NULL),
	(17592186044431, 4503599627370516, 'ada', 'm1', '2026-12-30 22:01:26.343+00', '2026-12-30 22:01:26.379+00', 'ack', NULL, NULL),
	(17592186044432, 4503599627370517, 'ada', 'm1', '2026-12-30 22:01:26.457+00', '2026-12-30 22:01:27.246+00', 'migrated', NULL, NULL),
	(17592186044432, 4503599627370518, 'bob', 'm2', '2026-12-30 22:01:27.246+00', '2026-12-30 22:01:27.287+00', 'ack', NULL, NULL),
	(17592186044433, 4503599627370519, 'ada', 'm1', '2026-12-30 22:01:27.703+00', '2026-12-30 22:01:34.904+00', 'expired', NULL, NULL),
	(17592186044434, 4503599627370520, 'browser', 'm1', '2026-12-30 22:01:35.274+00', NULL, NULL, NULL, NULL);

INSERT INTO baton.feed VALUES
	(1, '7951e4b6c1e01b020bacf5fd352e0b68', '313.0', '2026-12-30 22:01:39.190394+00');

INSERT INTO baton.results VALUES
	(17592186044417, NULL, 'AN OLD LETTER', NULL, NULL, false, false),
	(17592186044419, NULL, 'A LETTER	WITH A TAB', NULL, NULL, false, false),
	(17592186044423, NULL, '42 EUR', NULL, NULL, false, false),
	(17592186044430, NULL, NULL, '\xfffe', NULL, false, false),
	(17592186044431, NULL, '1
2
3
4
5
6
7
8
9
10
11
12
13
14
15
16
17
18
19
20
21
22
23
24
25
26
27
28
29
30
31
32
33
34
35
36
37
38
39
40
41
42
43
44
45
46
47
48
49
50
51
52
53
54
55
56
57
58
59
60
61
62
63
64
65
66
67
68
69
70
71
72
73
74
75
76
77
78
79
80
81
82
83
84
85
86
87
88
89
90
91
92
93
94
95
96
97
98
99
100
', NULL, NULL, false, false),
	(35184372088840, 'application/json', '{"width": 3}
', NULL, NULL, false, false),
	(35184372088848, 'application/json', '{"pages": 3}', NULL, NULL, false, false),
	(17592186044432, NULL, 'asked', NULL, NULL, false, false);

INSERT INTO baton.tasks VALUES
	(17592186044417, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:21.779+00', '2026-12-30 22:01:21.986+00', NULL, NULL),
	(17592186044418, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:21.779+00', '2026-12-30 22:01:22.025+00', NULL, NULL),
	(17592186044419, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:21.779+00', '2026-12-30 22:01:22.056+00', NULL, NULL),
	(17592186044420, 'stubborn', NULL, NULL, 5, 'dead', 'killed', 'no such person', '2026-12-30 22:01:22.701+00', '2026-12-30 22:01:22.787+00', NULL, NULL),
	(17592186044421, 'stubborn', NULL, NULL, 5, 'dead', 'attempts_spent', 'exit code 1', '2026-12-30 22:01:22.701+00', '2026-12-30 22:01:22.831+00', NULL, NULL),
	(17592186044422, 'books', NULL, NULL, 5, 'ready', 'backoff_over', NULL, '2026-12-30 22:01:23.366+00', NULL, NULL, NULL),
	(17592186044423, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:23.6+00', '2026-12-30 22:01:23.765+00', NULL, NULL),
	(17592186044424, 'mail', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:23.6+00', NULL, NULL, NULL),
	(17592186044425, 'chapters', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:24.411+00', NULL, NULL, NULL),
	(17592186044426, 'chapters', NULL, NULL, 5, 'blocked', 'created', NULL, '2026-12-30 22:01:24.411+00', NULL, NULL, NULL),
	(17592186044427, 'families', NULL, NULL, 5, 'blocked', 'ack', NULL, '2026-12-30 22:01:24.545+00', NULL, NULL, NULL),
	(17592186044428, 'asleep', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:24.862+00', NULL, NULL, NULL),
	(17592186044429, 'printer', 'pdf', 'Zoë''s report', 5, 'dead', 'attempts_spent', 'no paper', '2026-12-30 22:01:25.078+00', '2026-12-30 22:01:25.174+00', NULL, NULL),
	(17592186044430, 'printer', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:25.541+00', '2026-12-30 22:01:25.665+00', NULL, NULL),
	(17592186044431, 'scripts', 'SHELL', NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:26.343+00', '2026-12-30 22:01:26.379+00', NULL, NULL),
	(35184372088833, 'mail', NULL, NULL, 5, 'delayed', 'created', NULL, '2026-12-30 22:01:19.313+00', NULL, NULL, NULL),
	(35184372088834, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:19.684+00', '2026-12-30 22:01:20.453+00', NULL, NULL),
	(35184372088835, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:19.735+00', '2026-12-30 22:01:21.035+00', NULL, NULL),
	(35184372088836, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:19.735+00', '2026-12-30 22:01:21.077+00', NULL, NULL),
	(35184372088837, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:19.753+00', '2026-12-30 22:01:21.155+00', NULL, NULL),
	(35184372088838, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:19.82+00', '2026-12-30 22:01:21.2+00', NULL, NULL),
	(35184372088839, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-30 22:01:19.836+00', '2026-12-30 22:01:21.246+00', NULL, NULL),
	(35184372088840, 'mail', 'picture', NULL, 9, 'done', 'ack', NULL, '2026-12-30 22:01:22.17+00', '2026-12-30 22:01:22.557+00', NULL, NULL),
	(35184372088841, 'swept', NULL, NULL, 5, 'cancelled', 'purged', NULL, '2026-12-30 22:01:23.121+00', '2026-12-30 22:01:23.261+00', NULL, NULL),
	(35184372088842, 'swept', NULL, NULL, 5, 'cancelled', 'purged', NULL, '2026-12-30 22:01:23.121+00', '2026-12-30 22:01:23.261+00', NULL, NULL),
	(35184372088843, 'line', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:23.902+00', NULL, NULL, NULL),
	(35184372088844, 'line', NULL, NULL, 5, 'blocked', 'created', NULL, '2026-12-30 22:01:23.902+00', NULL, NULL, NULL),
	(35184372088845, 'line', NULL, NULL, 5, 'blocked', 'created', NULL, '2026-12-30 22:01:23.902+00', NULL, NULL, NULL),
	(35184372088846, 'mail', NULL, NULL, 5, 'delayed', 'created', NULL, '2026-12-30 22:01:24.169+00', NULL, NULL, NULL),
	(35184372088847, 'children', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:24.718+00', NULL, NULL, NULL),
	(35184372088848, 'printer', 'pdf', 'Zoë''s report', 7, 'done', 'ack', NULL, '2026-12-30 22:01:25.336+00', '2026-12-30 22:01:25.467+00', NULL, NULL),
	(52776558133249, 'mail', NULL, NULL, 5, 'cancelled', 'cancelled', 'a change of mind', '2026-12-30 22:01:22.923+00', '2026-12-30 22:01:23.027+00', NULL, NULL),
	(52776558133250, 'limited', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:24.041+00', NULL, NULL, NULL),
	(52776558133251, 'limited', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:24.041+00', NULL, NULL, NULL),
	(52776558133252, 'limited', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:24.041+00', NULL, NULL, NULL),
	(52776558133253, 'limited', NULL, NULL, 5, 'ready', 'created', NULL, '2026-12-30 22:01:24.041+00', NULL, NULL, NULL),
	(52776558133254, 'reports', NULL, NULL, 5, 'blocked', 'created', NULL, '2026-12-30 22:01:24.28+00', NULL, NULL, NULL),
	(17592186044432, 'scripts', 'SHELL', 'moved', 5, 'done', 'ack', NULL, '2026-12-30 22:01:26.457+00', '2026-12-30 22:01:27.287+00', NULL, NULL),
	(17592186044433, 'scripts', 'SHELL', 'lost', 5, 'ready', 'expired', NULL, '2026-12-30 22:01:27.703+00', NULL, NULL, NULL),
	(17592186044434, 'web', NULL, 'borne', 5, 'claimed', 'granted', NULL, '2026-12-30 22:01:35.269+00', NULL, NULL, NULL);

ALTER TABLE ONLY baton.agent_events
    ADD CONSTRAINT agent_events_pkey PRIMARY KEY (entry, n);

ALTER TABLE ONLY baton.agents
    ADD CONSTRAINT agents_pkey PRIMARY KEY (agent);

ALTER TABLE ONLY baton.attempts
    ADD CONSTRAINT attempts_pkey PRIMARY KEY (task, token);

ALTER TABLE ONLY baton.gaps
    ADD CONSTRAINT gaps_pkey PRIMARY KEY (after_cursor);

ALTER TABLE ONLY baton.results
    ADD CONSTRAINT results_pkey PRIMARY KEY (task);

ALTER TABLE ONLY baton.tasks
    ADD CONSTRAINT tasks_pkey PRIMARY KEY (task);

CREATE INDEX by_queue ON baton.tasks USING btree (queue, state);

CREATE UNIQUE INDEX feed_has_one_row ON baton.feed USING btree ((true));

CREATE INDEX tasks_ended_at_idx ON baton.tasks USING btree (ended_at);
