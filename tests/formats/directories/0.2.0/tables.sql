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
    missing text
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
    ended_at timestamp with time zone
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
    results.content_type,
    results.text,
    results.bytes,
    results.missing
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
    reason text
);

CREATE TABLE baton.feed (
    version integer NOT NULL,
    cluster text NOT NULL,
    cursor text NOT NULL,
    written_at timestamp with time zone
);

CREATE TABLE baton.gaps (
    after_cursor text NOT NULL,
    before_entry bigint NOT NULL,
    noticed_at timestamp with time zone NOT NULL
);

INSERT INTO baton.agent_events VALUES
	(147, 1, 'ada', 'up', '2026-12-25 23:39:00.078+00'),
	(166, 1, 'bob', 'up', '2026-12-25 23:39:00.828+00'),
	(179, 1, 'bob', 'overloaded', '2026-12-25 23:39:01.411+00'),
	(181, 1, 'bob', 'recovered', '2026-12-25 23:39:01.531+00'),
	(183, 1, 'bob', 'draining', '2026-12-25 23:39:01.596+00'),
	(187, 1, 'bob', 'down', '2026-12-25 23:39:01.644+00'),
	(250, 1, 'ada', 'down', '2026-12-25 23:39:07.029+00');

INSERT INTO baton.agents VALUES
	('ada', 'down', '2026-12-25 23:39:07.029+00', 2, '{SHELL}', '{gpu}'),
	('bob', 'down', '2026-12-25 23:39:01.644+00', 2, '{SHELL}', '{gpu}');

INSERT INTO baton.attempts VALUES
	(35184372088834, 4503599627370497, 'pid-29662', 'm1', '2026-12-25 23:38:54.845+00', '2026-12-25 23:38:54.921+00', 'ack', NULL),
	(35184372088835, 4503599627370498, 'pid-29662', 'm1', '2026-12-25 23:38:54.921+00', '2026-12-25 23:38:55.056+00', 'ack', NULL),
	(35184372088836, 4503599627370499, 'pid-29662', 'm1', '2026-12-25 23:38:54.921+00', '2026-12-25 23:38:55.089+00', 'ack', NULL),
	(35184372088837, 4503599627370500, 'pid-29662', 'm1', '2026-12-25 23:38:55.056+00', '2026-12-25 23:38:55.117+00', 'ack', NULL),
	(35184372088838, 4503599627370501, 'pid-29662', 'm1', '2026-12-25 23:38:55.089+00', '2026-12-25 23:38:55.205+00', 'ack', NULL),
	(35184372088839, 4503599627370502, 'pid-29662', 'm1', '2026-12-25 23:38:55.089+00', '2026-12-25 23:38:55.219+00', 'ack', NULL),
	(17592186044417, 4503599627370503, 'pid-29724', 'm3', '2026-12-25 23:38:55.691+00', '2026-12-25 23:38:55.74+00', 'ack', NULL),
	(17592186044418, 4503599627370504, 'pid-29724', 'm3', '2026-12-25 23:38:55.74+00', '2026-12-25 23:38:55.761+00', 'ack', NULL),
	(17592186044419, 4503599627370505, 'pid-29724', 'm3', '2026-12-25 23:38:55.761+00', '2026-12-25 23:38:55.772+00', 'ack', NULL),
	(35184372088840, 4503599627370506, 'pid-29775', 'm1', '2026-12-25 23:38:55.969+00', '2026-12-25 23:38:56.062+00', 'ack', NULL),
	(17592186044420, 4503599627370507, 'pid-29812', 'm2', '2026-12-25 23:38:56.36+00', '2026-12-25 23:38:56.378+00', 'killed', 'no such person'),
	(17592186044421, 4503599627370508, 'pid-29812', 'm2', '2026-12-25 23:38:56.378+00', '2026-12-25 23:38:56.396+00', 'nack', 'exit code 1'),
	(17592186044421, 4503599627370509, 'pid-29812', 'm2', '2026-12-25 23:38:56.429+00', '2026-12-25 23:38:56.457+00', 'attempts_spent', 'exit code 1'),
	(17592186044422, 4503599627370510, 'pid-29895', 'm2', '2026-12-25 23:38:57.181+00', '2026-12-25 23:38:57.238+00', 'nack', 'tired'),
	(17592186044423, 4503599627370511, 'pid-29924', 'm2', '2026-12-25 23:38:57.514+00', '2026-12-25 23:38:57.547+00', 'ack', NULL),
	(17592186044427, 4503599627370512, 'pid-29990', 'm2', '2026-12-25 23:38:58.368+00', '2026-12-25 23:38:58.505+00', 'ack', NULL),
	(17592186044429, 4503599627370513, 'pid-30041', 'm2', '2026-12-25 23:38:58.973+00', '2026-12-25 23:38:59.002+00', 'attempts_spent', 'no paper'),
	(35184372088848, 4503599627370514, 'pid-30063', 'm3', '2026-12-25 23:38:59.25+00', '2026-12-25 23:38:59.292+00', 'ack', NULL),
	(17592186044430, 4503599627370515, 'pid-30100', 'm2', '2026-12-25 23:38:59.506+00', '2026-12-25 23:38:59.548+00', 'ack', NULL),
	(17592186044431, 4503599627370516, 'ada', 'm1', '2026-12-25 23:39:00.21+00', '2026-12-25 23:39:00.274+00', 'ack', NULL),
	(17592186044432, 4503599627370517, 'ada', 'm1', '2026-12-25 23:39:00.411+00', '2026-12-25 23:39:01.212+00', 'migrated', NULL),
	(17592186044432, 4503599627370518, 'bob', 'm2', '2026-12-25 23:39:01.212+00', '2026-12-25 23:39:01.325+00', 'ack', NULL),
	(17592186044433, 4503599627370519, 'ada', 'm1', '2026-12-25 23:39:01.769+00', '2026-12-25 23:39:08.979+00', 'expired', NULL),
	(17592186044434, 4503599627370520, 'browser', 'm1', '2026-12-25 23:39:09.289+00', NULL, NULL, NULL);

INSERT INTO baton.feed VALUES
	(1, '3c21504a29c33f5e553167e7b0b71b4c', '339.0', '2026-12-25 23:39:15.61885+00');

INSERT INTO baton.results VALUES
	(17592186044417, NULL, 'AN OLD LETTER', NULL, NULL),
	(17592186044419, NULL, 'A LETTER	WITH A TAB', NULL, NULL),
	(17592186044423, NULL, '42 EUR', NULL, NULL),
	(17592186044430, NULL, NULL, '\xfffe', NULL),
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
', NULL, NULL),
	(35184372088840, 'application/json', '{"width": 3}
', NULL, NULL),
	(35184372088848, 'application/json', '{"pages": 3}', NULL, NULL),
	(17592186044432, NULL, 'asked', NULL, NULL);

INSERT INTO baton.tasks VALUES
	(17592186044417, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-25 23:38:55.533+00', '2026-12-25 23:38:55.74+00'),
	(17592186044418, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-25 23:38:55.533+00', '2026-12-25 23:38:55.761+00'),
	(17592186044419, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-25 23:38:55.533+00', '2026-12-25 23:38:55.772+00'),
	(17592186044420, 'stubborn', NULL, NULL, 5, 'dead', 'killed', 'no such person', '2026-12-25 23:38:56.259+00', '2026-12-25 23:38:56.378+00'),
	(17592186044421, 'stubborn', NULL, NULL, 5, 'dead', 'attempts_spent', 'exit code 1', '2026-12-25 23:38:56.259+00', '2026-12-25 23:38:56.457+00'),
	(17592186044422, 'books', NULL, NULL, NULL, 'ready', 'backoff_over', NULL, '2026-12-25 23:38:57.061+00', NULL),
	(17592186044423, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-25 23:38:57.411+00', '2026-12-25 23:38:57.547+00'),
	(17592186044424, 'mail', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:57.411+00', NULL),
	(17592186044425, 'chapters', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:58.184+00', NULL),
	(17592186044426, 'chapters', NULL, NULL, NULL, 'blocked', 'created', NULL, '2026-12-25 23:38:58.184+00', NULL),
	(17592186044427, 'families', NULL, NULL, NULL, 'blocked', 'ack', NULL, '2026-12-25 23:38:58.271+00', NULL),
	(17592186044428, 'asleep', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:58.617+00', NULL),
	(17592186044429, 'printer', 'pdf', 'Zoë''s report', 5, 'dead', 'attempts_spent', 'no paper', '2026-12-25 23:38:58.833+00', '2026-12-25 23:38:59.002+00'),
	(17592186044430, 'printer', NULL, NULL, 5, 'done', 'ack', NULL, '2026-12-25 23:38:59.421+00', '2026-12-25 23:38:59.548+00'),
	(17592186044431, 'scripts', 'SHELL', NULL, 5, 'done', 'ack', NULL, '2026-12-25 23:39:00.21+00', '2026-12-25 23:39:00.274+00'),
	(35184372088833, 'mail', NULL, NULL, NULL, 'delayed', 'created', NULL, '2026-12-25 23:38:54.286+00', NULL),
	(35184372088834, 'bulk', NULL, NULL, NULL, 'done', 'ack', NULL, '2026-12-25 23:38:54.581+00', '2026-12-25 23:38:54.921+00'),
	(35184372088835, 'bulk', NULL, NULL, NULL, 'done', 'ack', NULL, '2026-12-25 23:38:54.598+00', '2026-12-25 23:38:55.056+00'),
	(35184372088836, 'bulk', NULL, NULL, NULL, 'done', 'ack', NULL, '2026-12-25 23:38:54.628+00', '2026-12-25 23:38:55.089+00'),
	(35184372088837, 'bulk', NULL, NULL, NULL, 'done', 'ack', NULL, '2026-12-25 23:38:54.697+00', '2026-12-25 23:38:55.117+00'),
	(35184372088838, 'bulk', NULL, NULL, NULL, 'done', 'ack', NULL, '2026-12-25 23:38:54.717+00', '2026-12-25 23:38:55.205+00'),
	(35184372088839, 'bulk', NULL, NULL, NULL, 'done', 'ack', NULL, '2026-12-25 23:38:54.753+00', '2026-12-25 23:38:55.219+00'),
	(35184372088840, 'mail', 'picture', NULL, 9, 'done', 'ack', NULL, '2026-12-25 23:38:55.849+00', '2026-12-25 23:38:56.062+00'),
	(35184372088841, 'swept', NULL, NULL, NULL, 'cancelled', 'purged', NULL, '2026-12-25 23:38:56.823+00', '2026-12-25 23:38:56.942+00'),
	(35184372088842, 'swept', NULL, NULL, NULL, 'cancelled', 'purged', NULL, '2026-12-25 23:38:56.823+00', '2026-12-25 23:38:56.942+00'),
	(35184372088843, 'line', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:57.71+00', NULL),
	(35184372088844, 'line', NULL, NULL, NULL, 'blocked', 'created', NULL, '2026-12-25 23:38:57.71+00', NULL),
	(35184372088845, 'line', NULL, NULL, NULL, 'blocked', 'created', NULL, '2026-12-25 23:38:57.71+00', NULL),
	(35184372088846, 'mail', NULL, NULL, NULL, 'delayed', 'created', NULL, '2026-12-25 23:38:57.991+00', NULL),
	(35184372088847, 'children', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:58.485+00', NULL),
	(35184372088848, 'printer', 'pdf', 'Zoë''s report', 7, 'done', 'ack', NULL, '2026-12-25 23:38:59.138+00', '2026-12-25 23:38:59.292+00'),
	(52776558133249, 'mail', NULL, NULL, 5, 'cancelled', 'cancelled', 'a change of mind', '2026-12-25 23:38:56.581+00', '2026-12-25 23:38:56.67+00'),
	(52776558133250, 'limited', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:57.898+00', NULL),
	(52776558133251, 'limited', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:57.898+00', NULL),
	(52776558133252, 'limited', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:57.898+00', NULL),
	(52776558133253, 'limited', NULL, NULL, NULL, 'ready', 'created', NULL, '2026-12-25 23:38:57.898+00', NULL),
	(52776558133254, 'reports', NULL, NULL, NULL, 'blocked', 'created', NULL, '2026-12-25 23:38:58.074+00', NULL),
	(17592186044432, 'scripts', 'SHELL', 'moved', 5, 'done', 'ack', NULL, '2026-12-25 23:39:00.411+00', '2026-12-25 23:39:01.325+00'),
	(17592186044433, 'scripts', 'SHELL', NULL, NULL, 'ready', 'expired', NULL, '2026-12-25 23:39:01.769+00', NULL),
	(17592186044434, 'web', NULL, NULL, NULL, 'claimed', 'granted', NULL, '2026-12-25 23:39:09.277+00', NULL);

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
