# Alerts for one Baton cluster. Adjust the queue thresholds to your workload.
#
# Each runbook_url leads to the manual, which every manager serves. Set its address in prometheus.yml:
#   global: {external_labels: {manual_url: "https://baton.example:8080/docs"}}
#
# Only the center that leads has the cluster's metrics. So that an alert outlasts an election, rules drop its `instance`,
# and look back a minute, in which the next leader must be scraped. If the centers' targets differ in other labels, such as
# `zone` or `pod`, add those to each `without`.
#
# increase() misses what happens before a series' first sample. So rules that must notice a single event first join the
# series of all leaders, in a subquery such as [15m:15s].
groups:
  - name: baton
    rules:
      - alert: BatonCenterDown
        expr: absent(up{job="baton-center"} == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot reach any center"
          description: "If the centers are down, no task is handed out or completed. Managers still accept most new tasks. Start more than half of the centers."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/no-leader.html'
      - alert: BatonNoLeader
        # A center that has started without a majority may be unable to check Prometheus' secret.
        expr: max by (job) (baton_center_leader or 0 * last_over_time(baton_center_leader[1d])) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The centers have no leader"
          description: "No task is handed out or completed until more than half of the centers run and reach each other. If `baton center ls` shows a leader, only Prometheus cannot reach it."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/no-leader.html'
      - alert: BatonNoCenterToSpare
        # One center, with or without a standby, tolerates no failure by design.
        expr: max by (job) (baton_center_tolerates) == 0 and on () count(up{job="baton-center"}) >= 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The centers lose their quorum if one more fails"
          description: "Tasks still run. Find the center that is not up with `baton center ls`, and start or replace it."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/center-down.html'
      - alert: BatonCenterNotScraped
        expr: up{job="baton-center"} == 0 and on () up{job="baton-center"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape the center at {{ $labels.instance }}"
          description: "Start the center. If it is running, check that the target in Prometheus matches its --http address."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/center-down.html'
      - alert: BatonLeaderUnsteady
        # Restarting five centers in turn takes at most five terms. The second line counts elections between two scrapes.
        expr: >-
          max by (job) (changes(baton_center_term[15m])) > 5
          or max by (job) (max_over_time(baton_center_term[15m])) - max by (job) (min_over_time(baton_center_term[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "The centers had more than five elections or leader restarts in 15 minutes"
          description: "No task is handed out during an election. Look for crashes, slow disks and packet loss, or raise --election-timeout."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/slow-cluster.html'
      - alert: BatonManagerDown
        expr: >
          max without (instance) (baton_manager_up or last_over_time(baton_manager_up[1m])) == 0
          unless max without (instance) (baton_manager_drained or last_over_time(baton_manager_drained[1m])) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Manager {{ $labels.manager }} is down"
          description: "Start the manager with its data directory. If its tasks have no copies on other managers, they wait until it is back."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/manager-down.html'
      - alert: BatonShardUnavailable
        expr: max without (instance) (baton_shards{state="unavailable"} or last_over_time(baton_shards{state="unavailable"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A shard (a log of tasks or events) has lost its quorum"
          description: "Its tasks cannot run, or its topic cannot be used. Find the missing managers with `baton shard ls`, and start them."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/shard-unavailable.html'
      - alert: BatonShardDegraded
        expr: max without (instance) (baton_shards{state="degraded"} or last_over_time(baton_shards{state="degraded"}[1m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A shard (a log of tasks or events) has a missing or unhealthy copy"
          description: "The shard still works, but may stop if another manager fails. `baton shard ls` names the manager and its problem."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/manager-down.html'
      - alert: BatonManagerNotScraped
        expr: up{job="baton-manager"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape the manager at {{ $labels.instance }}"
          description: "Start the manager. If it is running, check that the target in Prometheus matches its --http address."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/manager-down.html'
      - alert: BatonNotReady
        expr: baton_ready{check!="draining"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails the readiness check {{ $labels.check }}"
          description: "The daemon is running, but may refuse new tasks. Request /readyz?verbose from it to see why."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/sends-refused.html'
      - alert: BatonAuditViolation
        expr: baton_audit_violations_total > 0
        labels: {severity: critical}
        annotations:
          summary: "The center at {{ $labels.instance }} has detected a violation of Baton's guarantees"
          description: "A task may have been lost or handed out twice. Save that center's log and data directory, and run `baton audit status`."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/audit-violation.html'
      - alert: BatonTasksQuarantined
        expr: max without (instance) (baton_tasks{state="quarantined"} or last_over_time(baton_tasks{state="quarantined"}[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Queue {{ $labels.queue }} has tasks whose payloads are damaged or missing"
          description: "These tasks cannot run. List them with `baton task ls --state quarantined`, and check the managers' disks."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/tasks-quarantined.html'
      - alert: BatonWriteDropped
        expr: baton_dropped_writes > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped a write from the end of its log"
          description: "Usually a crash interrupted the write before it was confirmed. If the disk damaged it, or an old data directory was put back, confirmed work may be lost. Examine the files under dropped/ in the data directory."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/write-dropped.html'
      - alert: BatonTasksHeld
        expr: max without (instance) (baton_tasks{state="held"} or last_over_time(baton_tasks{state="held"}[1m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} has interrupted tasks that wait for your decision"
          description: "Baton does not know whether their work was done. List them with `baton task ls --state held`, then resume or complete each task."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/tasks-interrupted.html'
      - alert: BatonQueueStalled
        expr: >-
          max without (instance) ((baton_queue_stalled_seconds or last_over_time(baton_queue_stalled_seconds[1m])) > 0
          unless (baton_queue_paused or last_over_time(baton_queue_paused[1m])) == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} has waiting tasks, but no task finishes"
          description: "Run `baton queue show {{ $labels.queue }}` to see what the oldest task waits for, or why attempts fail."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/queue-stuck.html'
      - alert: BatonTypeUnserved
        # A new leader reports 0 for up to 25 seconds, until it has heard every worker.
        expr: max without (instance) (max_over_time(baton_type_unserved[1m])) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No worker of queue {{ $labels.queue }} knows the function {{ $labels.type }}"
          description: "Its tasks wait, and the packages give up on them after a day. Start a worker that has the function. `baton worker ls` shows what each worker knows."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/queue-stuck.html'
      - alert: BatonKeyWindowShrunk
        # An outbox gives every task a key, so for its queues 4% is enough: about an hour by default.
        expr: >
          min without (instance) (baton_queue_key_window_ratio or last_over_time(baton_queue_key_window_ratio[1m])) < 0.9
          unless (min without (instance) (baton_queue_key_window_ratio or last_over_time(baton_queue_key_window_ratio[1m])) > 0.04
          and on (queue) last_over_time(baton_outbox_queue_info[1d]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} forgets idempotency keys earlier than configured"
          description: "A task that is sent again late may run twice. The queue has more keys than its key_count or the cluster allows. If a shorter time is enough, lower its key_window."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/sends-refused.html'
      - alert: BatonKeysUsedUp
        expr: max without (instance) (max_over_time(baton_idempotency_keys_used_up[5m])) == 1
        labels: {severity: critical}
        annotations:
          summary: "Tasks with an idempotency key are refused"
          description: "The cluster has reached its limit of 10 million keys. Lower the key_window of the queue with the most keys, or let its unfinished tasks run."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/sends-refused.html'
      - alert: BatonCatalogFilling
        expr: max without (instance) (baton_catalog_bytes or last_over_time(baton_catalog_bytes[1m])) > 48 * 1024 * 1024
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The catalog of users, topics and AMQP declarations is 75% full"
          description: "Above 56 MiB, AMQP clients cannot declare anything. Find unused bindings with `baton exchange ls`, and remove them."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/sends-refused.html'
      - alert: BatonSignalsFilling
        expr: max without (instance) (baton_signal_bytes or last_over_time(baton_signal_bytes[1m])) > 192 * 1024 * 1024
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The room for the signals of tasks is 75% full"
          description: "At 256 MiB, new signals are refused. A task keeps its signals until it is done, cancelled or purged from the dead-letter queue."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/sends-refused.html'
      - alert: BatonMessagesFilling
        expr: max without (instance) (baton_message_bytes or last_over_time(baton_message_bytes[1m])) > 192 * 1024 * 1024
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The room for the unread messages of workflows is 75% full"
          description: "At 256 MiB, new messages are refused. A dead workflow keeps its messages until it is redriven or discarded."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/sends-refused.html'
      - alert: BatonAmqpStaleRoutes
        expr: >-
          increase(baton_amqp_dropped_total{reason="stale_routes"}[10m]) > 0
          or (baton_amqp_dropped_total{reason="stale_routes"} > 0 and on (instance) time() - process_start_time_seconds < 600)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped AMQP messages while it could not reach a center"
          description: "The messages matched no binding that the manager knew. A queue that was declared or bound during that time has missed them. The manager's log names an exchange."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/amqp-dropped.html'
      - alert: BatonQueueBehind
        expr: >-
          max without (instance) ((baton_queue_ready_wait_seconds or last_over_time(baton_queue_ready_wait_seconds[1m])) > 900
          unless (baton_queue_paused or last_over_time(baton_queue_paused[1m])) == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A task in queue {{ $labels.queue }} has been ready to run for over 15 minutes"
          description: "Usually the queue has too few workers. Run `baton task explain` with a task's id to see what it waits for."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/queue-stuck.html'
      - alert: BatonQueueFailing
        # A saved step is a success too. The part after `or` holds through backoffs that are longer than the window.
        expr: >-
          sum by (queue) (rate(baton_queue_failures_total[10m])) > sum by (queue) (rate(baton_queue_finished_total{outcome="done"}[10m]))
          unless sum by (queue) (rate(baton_queue_failures_total[10m]))
          <= sum by (queue) (rate(baton_queue_finished_total{outcome="done"}[10m])) + sum by (queue) (rate(baton_queue_steps_total[10m]))
          or max by (queue) ((baton_queue_failures_in_a_row or last_over_time(baton_queue_failures_in_a_row[1m])) >= 10
          and (baton_queue_retrying_tasks or last_over_time(baton_queue_retrying_tasks[1m])) > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Most attempts in queue {{ $labels.queue }} fail or time out"
          description: "`baton queue ls` shows the latest error. Pause the queue, so that its tasks do not use up their attempts."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/tasks-failing.html'
      - alert: BatonTasksDying
        # The window is longer than the wait, so that one death in a quiet queue is enough. The second half is for a new queue,
        # whose tasks may die before its first scrape. A queue is new if it appears although every queue had its own metrics.
        expr: >-
          increase(max by (queue) (baton_queue_finished_total{outcome="dead"})[15m:15s])
          / sum by (queue) (increase(max by (queue, outcome) (baton_queue_finished_total{outcome=~"done|dead"})[15m:15s])) > 0.05
          or max by (queue) (last_over_time(baton_queue_finished_total{outcome="dead"}[5m]))
          / sum by (queue) (max by (queue, outcome) (last_over_time(baton_queue_finished_total{outcome=~"done|dead"}[5m]))) > 0.05
          and on (queue) last_over_time((baton_queue_created_total unless on (queue) baton_queue_created_total offset 1m
          and on () baton_queues offset 1m < on (instance) count by (instance) (baton_queue_created_total offset 1m))[15m:15s])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the tasks in queue {{ $labels.queue }} end in the dead-letter queue"
          description: "Run `baton dead reasons` to see why. Fix the cause, then run the tasks again with `baton dead redrive`."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/tasks-failing.html'
      # Only a topic's leader has its metrics, so these three outlast an election in the same way.
      - alert: BatonTopicSealed
        expr: max by (topic) (baton_topic_sealed or last_over_time(baton_topic_sealed[1m])) == 1
        labels: {severity: critical}
        annotations:
          summary: "Topic {{ $labels.topic }} may have lost events, and refuses new events"
          description: "You can still read the topic. Copy its events to a new topic, and publish there."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/topic-sealed.html'
      - alert: BatonScheduleOverdue
        expr: max by (schedule, queue) (baton_schedule_overdue or last_over_time(baton_schedule_overdue[1m])) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Schedule {{ $labels.schedule }} cannot create its run in queue {{ $labels.queue }}"
          description: "Its time has passed, and no task was created. `baton schedule ls --overdue` shows the reason."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/schedule-overdue.html'
      - alert: BatonScheduleRunDead
        # The second line notices a death that the next run's success would hide.
        expr: >-
          max by (schedule, queue) (baton_schedule_last_run_dead or last_over_time(baton_schedule_last_run_dead[1m])) == 1
          or time() - (max by (schedule, queue) (baton_schedule_last_death_timestamp_seconds
          or last_over_time(baton_schedule_last_death_timestamp_seconds[1m])) > 0) < 900
        labels: {severity: warning}
        annotations:
          summary: "A run of schedule {{ $labels.schedule }} has failed for good in queue {{ $labels.queue }}"
          description: "`baton schedule show {{ $labels.schedule }}` lists the run with its error. Fix the cause, then run it again with `baton dead redrive`."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/tasks-failing.html'
      - alert: BatonEventsLost
        # The count stays until a seek, so the alert ends an hour after the last loss.
        expr: >-
          max by (topic, queue) (baton_subscription_lost_events or last_over_time(baton_subscription_lost_events[1m])) > 0
          unless max by (topic, queue) (baton_subscription_lost_events or last_over_time(baton_subscription_lost_events[1m]))
          == max by (topic, queue) (last_over_time(baton_subscription_lost_events[1d] offset 1h))
        labels: {severity: critical}
        annotations:
          summary: "Queue {{ $labels.queue }} has missed {{ $value }} events of topic {{ $labels.topic }}"
          description: "The topic dropped these events before they became tasks. Add workers, and keep events longer with `baton topic set`."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/subscription-behind.html'
      - alert: BatonSubscriptionBehind
        # The comparison says that it has not reached where the topic ended 15 minutes ago. A topic that ends earlier now was made anew.
        expr: >-
          max by (topic, queue) (baton_subscription_lag_events or last_over_time(baton_subscription_lag_events[1m])) > 0
          and max by (topic, queue) (baton_subscription_position or last_over_time(baton_subscription_position[1m]))
          < on (topic) group_left max by (topic) (last_over_time(baton_topic_end_offset[5m] offset 15m))
          unless on (topic) max by (topic) (baton_topic_end_offset or last_over_time(baton_topic_end_offset[1m]))
          < max by (topic) (last_over_time(baton_topic_end_offset[5m] offset 15m))
          unless on (queue) (baton_queue_paused or last_over_time(baton_queue_paused[1m])) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} is more than 15 minutes behind topic {{ $labels.topic }}"
          description: "Usually the queue's workers are missing or slow. Run `baton topic show {{ $labels.topic }}` to see the lag and the unfinished tasks."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/subscription-behind.html'
      - alert: BatonAttemptsCutOff
        # The window is longer than the wait, so that one interruption in a quiet cluster is enough.
        expr: >-
          increase(max without (instance) (baton_claims_uncertain_total)[15m:15s])
          / increase(max without (instance) (baton_claims_granted_total)[15m:15s]) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of attempts are interrupted"
          description: "Work may be done twice. Look for workers that crash, and for leases or time limits that are too short."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/tasks-interrupted.html'
      - alert: BatonCertificateEnding
        expr: baton_tls_remaining_seconds <= 30 * 86400 unless baton_tls_remaining_seconds > baton_tls_lifetime_seconds / 10
        labels: {severity: warning}
        annotations:
          summary: "The certificate {{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "New connections fail once it has expired. For tls.crt, run `baton cert renew`. For ca.crt, replace the certificate authority."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/certificates.html'
      - alert: BatonTlsFilesRefused
        expr: baton_tls_files_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot load the files in its --tls-dir"
          description: "The daemon still uses its previous certificate, but would fail to restart. Its log says what is wrong with the files."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/certificates.html'
      - alert: BatonOutboxRelayDown
        expr: up{job="baton-outbox"} == 0 or baton_outbox_database_up == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The outbox relay {{ $labels.instance }} is down, or cannot reach PostgreSQL"
          description: "Rows wait in the outbox unless another relay runs. Start the relay, and read its log."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/outbox-stuck.html'
      - alert: BatonOutboxBehind
        expr: baton_outbox_oldest_row_age_seconds > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The oldest row in the outbox of {{ $labels.instance }} has waited for over a minute"
          description: "Committed rows are not becoming tasks in time. The active relay's log names a queue that does not take them."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/outbox-stuck.html'
      - alert: BatonOutboxRowsRefused
        expr: baton_outbox_refused_rows > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The outbox of {{ $labels.instance }} has rows that were refused"
          description: "These rows have made no task. The table baton.outbox_refused has the reasons."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/outbox-stuck.html'
      - alert: BatonDrainStuck
        # A move whose target is down or full still counts as moving, so the length of a drain is limited too.
        expr: >
          max without (instance) (baton_manager_draining or last_over_time(baton_manager_draining[1m])) == 1
          unless (
          max without (instance) (baton_manager_draining or last_over_time(baton_manager_draining[1m]))
          and ignoring (manager) max without (instance) (max_over_time(baton_shards_moving[5m])) > 0
          unless max without (instance) (max_over_time(baton_manager_draining[5m] offset 6h)) == 1)
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The drain of manager {{ $labels.manager }} moves nothing, or has lasted over six hours"
          description: "The manager stores no new tasks. `baton manager drain {{ $labels.manager }} --wait` says what the drain waits for."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/sends-refused.html'
      - alert: BatonBackupOld
        # For daily backups, with six hours to finish or retry. The metric is absent until the first backup.
        expr: min without (instance) (baton_backup_age_seconds or last_over_time(baton_backup_age_seconds[1m])) > 30 * 3600
          or (absent_over_time(baton_backup_age_seconds[30h]) and on () up{job="baton-center"} offset 30h)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "There has been no backup for more than 30 hours"
          description: "A restore would lose everything since then. Read the log of the job that runs `baton backup create`."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/backup-old.html'
      - alert: BatonRestoreMissingCopies
        expr: max without (instance) (baton_restore_missing_copies or last_over_time(baton_restore_missing_copies[1m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The restored cluster keeps fewer copies of each payload than it did at the backup"
          description: "The loss of one disk would lose tasks. Run `baton center set --replicas 3`, or `baton backup accept-size` if one copy is enough."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/restore.html'
      - alert: BatonRestoreMissingCenters
        expr: max without (instance) (baton_restore_missing_centers or last_over_time(baton_restore_missing_centers[1m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The restored cluster has fewer centers than it had at the backup"
          description: "It survives fewer failures than it did. Add centers with `baton center add`, or run `baton backup accept-size` if it is to stay smaller."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/restore.html'
      - alert: BatonRestoreHoldForgotten
        expr: max without (instance) (baton_restore_hold or last_over_time(baton_restore_hold[1m])) > 0
        for: 60m
        labels: {severity: warning}
        annotations:
          summary: "Schedules and the retention of topics are still on hold after a restore"
          description: "No schedule creates a task, and topics grow without limit. End the hold with `baton backup release`."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/restore.html'
      - alert: BatonDiskFilling
        expr: baton_disk_free_bytes / baton_disk_size_bytes < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 15% free"
          description: "New tasks are refused when less than --disk-free-min is free. Free some space, enlarge the disk, or add workers."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/disk-full.html'
      - alert: BatonCenterMemoryFilling
        expr: baton_center_memory_used_bytes / baton_center_memory_max_bytes >= 0.7
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Center {{ $labels.instance }} uses 70% of its --memory-max"
          description: "At 90%, new tasks are refused. `baton center status` says what takes the memory."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/memory-full.html'
      - alert: BatonCenterMemoryFull
        expr: max_over_time(baton_center_memory_refusing[2m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "New tasks are refused, because center {{ $labels.instance }} is short of memory"
          description: "Workers go on, but tasks that send tasks may be postponed or fail until you free memory. `baton center status` says what takes the memory."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/memory-full.html'
      - alert: BatonSyncSlow
        expr: histogram_quantile(0.99, rate(baton_sync_seconds_bucket[5m])) > 0.25 or histogram_quantile(0.5, rate(baton_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Over 1% of the disk syncs at {{ $labels.instance }} take more than 250 ms, or half of them more than 100 ms"
          description: "Sending, claiming and completing a task all wait for a sync. Check what else uses the disk."
          runbook_url: '{{ or $externalLabels.manual_url "http://127.0.0.1:8080/docs" }}/runbooks/slow-cluster.html'
