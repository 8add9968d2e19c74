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
	(132, 1, 'ada', 'up', '2027-01-02 02:25:47.932+00'),
	(148, 1, 'bob', 'up', '2027-01-02 02:25:48.679+00'),
	(159, 1, 'bob', 'overloaded', '2027-01-02 02:25:49.145+00'),
	(162, 1, 'bob', 'recovered', '2027-01-02 02:25:49.262+00'),
	(163, 1, 'bob', 'draining', '2027-01-02 02:25:49.384+00'),
	(166, 1, 'bob', 'down', '2027-01-02 02:25:49.436+00'),
	(224, 1, 'ada', 'down', '2027-01-02 02:25:54.903+00');

INSERT INTO baton.agents VALUES
	('ada', 'down', '2027-01-02 02:25:54.903+00', 2, '{SHELL}', '{gpu}'),
	('bob', 'down', '2027-01-02 02:25:49.436+00', 2, '{SHELL}', '{gpu}');

INSERT INTO baton.attempts VALUES
	(35184372088834, 4503599627370497, 'pid-20057', 'm1', '2027-01-02 02:25:41.843+00', '2027-01-02 02:25:41.972+00', 'ack', NULL, NULL),
	(35184372088835, 4503599627370498, 'pid-20057', 'm1', '2027-01-02 02:25:41.972+00', '2027-01-02 02:25:42.083+00', 'ack', NULL, NULL),
	(35184372088836, 4503599627370499, 'pid-20057', 'm1', '2027-01-02 02:25:41.972+00', '2027-01-02 02:25:42.127+00', 'ack', NULL, NULL),
	(35184372088837, 4503599627370500, 'pid-20057', 'm1', '2027-01-02 02:25:42.083+00', '2027-01-02 02:25:42.134+00', 'ack', NULL, NULL),
	(35184372088838, 4503599627370501, 'pid-20057', 'm1', '2027-01-02 02:25:42.127+00', '2027-01-02 02:25:42.219+00', 'ack', NULL, NULL),
	(35184372088839, 4503599627370502, 'pid-20057', 'm1', '2027-01-02 02:25:42.127+00', '2027-01-02 02:25:42.24+00', 'ack', NULL, NULL),
	(17592186044417, 4503599627370503, 'pid-20141', 'm3', '2027-01-02 02:25:42.717+00', '2027-01-02 02:25:42.763+00', 'ack', NULL, NULL),
	(17592186044418, 4503599627370504, 'pid-20141', 'm3', '2027-01-02 02:25:42.763+00', '2027-01-02 02:25:42.803+00', 'ack', NULL, NULL),
	(17592186044419, 4503599627370505, 'pid-20141', 'm3', '2027-01-02 02:25:42.803+00', '2027-01-02 02:25:42.847+00', 'ack', NULL, NULL),
	(35184372088840, 4503599627370506, 'pid-20202', 'm1', '2027-01-02 02:25:43.159+00', '2027-01-02 02:25:43.206+00', 'ack', NULL, NULL),
	(17592186044420, 4503599627370507, 'pid-20262', 'm2', '2027-01-02 02:25:43.444+00', '2027-01-02 02:25:43.477+00', 'killed', 'no such person', NULL),
	(17592186044421, 4503599627370508, 'pid-20262', 'm2', '2027-01-02 02:25:43.477+00', '2027-01-02 02:25:43.499+00', 'nack', 'exit code 1', NULL),
	(17592186044421, 4503599627370509, 'pid-20262', 'm2', '2027-01-02 02:25:43.513+00', '2027-01-02 02:25:43.532+00', 'attempts_spent', 'exit code 1', NULL),
	(17592186044422, 4503599627370510, 'pid-20395', 'm2', '2027-01-02 02:25:44.39+00', '2027-01-02 02:25:44.47+00', 'nack', 'tired', NULL),
	(17592186044423, 4503599627370511, 'pid-20444', 'm2', '2027-01-02 02:25:44.708+00', '2027-01-02 02:25:44.761+00', 'ack', NULL, NULL),
	(17592186044427, 4503599627370512, 'pid-20528', 'm2', '2027-01-02 02:25:45.838+00', '2027-01-02 02:25:46.027+00', 'ack', NULL, NULL),
	(17592186044429, 4503599627370513, 'pid-20569', 'm2', '2027-01-02 02:25:46.687+00', '2027-01-02 02:25:46.73+00', 'attempts_spent', 'no paper', NULL),
	(35184372088848, 4503599627370514, 'pid-20600', 'm3', '2027-01-02 02:25:46.924+00', '2027-01-02 02:25:46.947+00', 'ack', NULL, NULL),
	(17592186044430, 4503599627370515, 'pid-20613', 'm2', '2027-01-02 02:25:47.2+00', '2027-01-02 02:25:47.264+00', 'ack', NULL, NULL),
	(17592186044431, 4503599627370516, 'ada', 'm1', '2027-01-02 02:25:48.06+00', '2027-01-02 02:25:48.135+00', 'ack', NULL, NULL),
	(17592186044432, 4503599627370517, 'ada', 'm1', '2027-01-02 02:25:48.243+00', '2027-01-02 02:25:48.931+00', 'migrated', NULL, NULL),
	(17592186044432, 4503599627370518, 'bob', 'm2', '2027-01-02 02:25:48.931+00', '2027-01-02 02:25:48.962+00', 'ack', NULL, NULL),
	(17592186044433, 4503599627370519, 'ada', 'm1', '2027-01-02 02:25:49.548+00', '2027-01-02 02:25:56.775+00', 'expired', NULL, NULL),
	(17592186044434, 4503599627370520, 'browser', 'm1', '2027-01-02 02:25:57.13+00', NULL, NULL, NULL, NULL);

INSERT INTO baton.feed VALUES
	(1, '8c9924cda7886a7ef7b328dbe76b86b4', '312.0', '2027-01-02 02:26:03.547429+00');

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
	(17592186044417, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:42.583+00', '2027-01-02 02:25:42.763+00', NULL, NULL),
	(17592186044418, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:42.583+00', '2027-01-02 02:25:42.803+00', NULL, NULL),
	(17592186044419, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:42.583+00', '2027-01-02 02:25:42.847+00', NULL, NULL),
	(17592186044420, 'stubborn', NULL, NULL, 5, 'dead', 'killed', 'no such person', '2027-01-02 02:25:43.327+00', '2027-01-02 02:25:43.477+00', NULL, NULL),
	(17592186044421, 'stubborn', NULL, NULL, 5, 'dead', 'attempts_spent', 'exit code 1', '2027-01-02 02:25:43.327+00', '2027-01-02 02:25:43.532+00', NULL, NULL),
	(17592186044422, 'books', NULL, NULL, 5, 'ready', 'backoff_over', NULL, '2027-01-02 02:25:44.202+00', NULL, NULL, NULL),
	(17592186044423, 'mail', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:44.568+00', '2027-01-02 02:25:44.761+00', NULL, NULL),
	(17592186044424, 'mail', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:44.568+00', NULL, NULL, NULL),
	(17592186044425, 'chapters', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:45.59+00', NULL, NULL, NULL),
	(17592186044426, 'chapters', NULL, NULL, 5, 'blocked', 'created', NULL, '2027-01-02 02:25:45.59+00', NULL, NULL, NULL),
	(17592186044427, 'families', NULL, NULL, 5, 'blocked', 'ack', NULL, '2027-01-02 02:25:45.709+00', NULL, NULL, NULL),
	(17592186044428, 'asleep', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:46.201+00', NULL, NULL, NULL),
	(17592186044429, 'printer', 'pdf', 'Zoë''s report', 5, 'dead', 'attempts_spent', 'no paper', '2027-01-02 02:25:46.511+00', '2027-01-02 02:25:46.73+00', NULL, NULL),
	(17592186044430, 'printer', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:47.039+00', '2027-01-02 02:25:47.264+00', NULL, NULL),
	(17592186044431, 'scripts', 'SHELL', NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:48.06+00', '2027-01-02 02:25:48.135+00', NULL, NULL),
	(35184372088833, 'mail', NULL, NULL, 5, 'delayed', 'created', NULL, '2027-01-02 02:25:41.297+00', NULL, NULL, NULL),
	(35184372088834, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:41.528+00', '2027-01-02 02:25:41.972+00', NULL, NULL),
	(35184372088835, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:41.548+00', '2027-01-02 02:25:42.083+00', NULL, NULL),
	(35184372088836, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:41.612+00', '2027-01-02 02:25:42.127+00', NULL, NULL),
	(35184372088837, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:41.641+00', '2027-01-02 02:25:42.134+00', NULL, NULL),
	(35184372088838, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:41.695+00', '2027-01-02 02:25:42.219+00', NULL, NULL),
	(35184372088839, 'bulk', NULL, NULL, 5, 'done', 'ack', NULL, '2027-01-02 02:25:41.702+00', '2027-01-02 02:25:42.24+00', NULL, NULL),
	(35184372088840, 'mail', 'picture', NULL, 9, 'done', 'ack', NULL, '2027-01-02 02:25:42.958+00', '2027-01-02 02:25:43.206+00', NULL, NULL),
	(35184372088841, 'swept', NULL, NULL, 5, 'cancelled', 'purged', NULL, '2027-01-02 02:25:43.932+00', '2027-01-02 02:25:44.064+00', NULL, NULL),
	(35184372088842, 'swept', NULL, NULL, 5, 'cancelled', 'purged', NULL, '2027-01-02 02:25:43.932+00', '2027-01-02 02:25:44.064+00', NULL, NULL),
	(35184372088843, 'line', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:44.919+00', NULL, NULL, NULL),
	(35184372088844, 'line', NULL, NULL, 5, 'blocked', 'created', NULL, '2027-01-02 02:25:44.919+00', NULL, NULL, NULL),
	(35184372088845, 'line', NULL, NULL, 5, 'blocked', 'created', NULL, '2027-01-02 02:25:44.919+00', NULL, NULL, NULL),
	(35184372088846, 'mail', NULL, NULL, 5, 'delayed', 'created', NULL, '2027-01-02 02:25:45.291+00', NULL, NULL, NULL),
	(35184372088847, 'children', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:46.015+00', NULL, NULL, NULL),
	(35184372088848, 'printer', 'pdf', 'Zoë''s report', 7, 'done', 'ack', NULL, '2027-01-02 02:25:46.843+00', '2027-01-02 02:25:46.947+00', NULL, NULL),
	(52776558133249, 'mail', NULL, NULL, 5, 'cancelled', 'cancelled', 'a change of mind', '2027-01-02 02:25:43.705+00', '2027-01-02 02:25:43.811+00', NULL, NULL),
	(52776558133250, 'limited', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:45.14+00', NULL, NULL, NULL),
	(52776558133251, 'limited', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:45.14+00', NULL, NULL, NULL),
	(52776558133252, 'limited', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:45.14+00', NULL, NULL, NULL),
	(52776558133253, 'limited', NULL, NULL, 5, 'ready', 'created', NULL, '2027-01-02 02:25:45.14+00', NULL, NULL, NULL),
	(52776558133254, 'reports', NULL, NULL, 5, 'blocked', 'created', NULL, '2027-01-02 02:25:45.455+00', NULL, NULL, NULL),
	(17592186044432, 'scripts', 'SHELL', 'moved', 5, 'done', 'ack', NULL, '2027-01-02 02:25:48.243+00', '2027-01-02 02:25:48.962+00', NULL, NULL),
	(17592186044433, 'scripts', 'SHELL', 'lost', 5, 'ready', 'expired', NULL, '2027-01-02 02:25:49.548+00', NULL, NULL, NULL),
	(17592186044434, 'web', NULL, 'borne', 5, 'claimed', 'granted', NULL, '2027-01-02 02:25:57.111+00', NULL, NULL, NULL);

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
