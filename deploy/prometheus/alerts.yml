# Alerts for one Baton cluster. Adjust the queue thresholds to your workload.
# Only the center that leads has the cluster's metrics. So that an alert outlasts an election, rules drop its `instance`,
# and look back a minute, in which the next leader must be scraped. If the centers' targets differ in other labels, such as
# `zone` or `pod`, add those to each `without`.
groups:
  - name: baton
    rules:
      - alert: BatonCenterDown
        expr: absent(up{job="baton-center"} == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No center answers"
          description: "Managers still take tasks, but nothing is claimed or completed. Start the center, or more than half of several."
      - alert: BatonNoLeader
        # A center that has started without a majority may be unable to check Prometheus' secret.
        expr: max by (job) (baton_center_leader or 0 * last_over_time(baton_center_leader[1d])) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No center leads"
          description: "Nothing is claimed or completed until more than half of the centers run and reach each other. If baton center ls does name a leader, Prometheus does not reach it."
      - alert: BatonNoCenterToSpare
        # One center, with or without a standby, tolerates no failure by design.
        expr: max by (job) (baton_center_tolerates) == 0 and on () count(up{job="baton-center"}) >= 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The work stops if one more center fails"
          description: "baton center ls shows which one is not up. Start it, or replace it."
      - alert: BatonCenterNotScraped
        expr: up{job="baton-center"} == 0 and on () up{job="baton-center"} == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The center at {{ $labels.instance }} gives no metrics"
          description: "Start it. If it runs, compare its --http with the target."
      - alert: BatonLeaderUnsteady
        # Restarting five centers in turn takes at most five terms.
        expr: max by (job) (changes(baton_center_term[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: "More than five elections or restarts of the leader in 15 minutes"
          description: "Claims pause at each. Look for crashes, slow disks and lost packets, or raise --election-timeout."
      - alert: BatonManagerDown
        expr: max without (instance) (baton_manager_up or last_over_time(baton_manager_up[1m])) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Manager {{ $labels.manager }} is down"
          description: "Start it with its data directory. Its tasks wait until it is back, unless they have other copies."
      - alert: BatonShardUnavailable
        expr: max without (instance) (baton_shards{state="unavailable"} or last_over_time(baton_shards{state="unavailable"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A shard has no majority of its copies, so its tasks wait, or its topic has no leader"
          description: "baton shard ls shows which managers are missing. Start them. If they are gone for good, see baton shard recover."
      - alert: BatonShardDegraded
        expr: max without (instance) (baton_shards{state="degraded"} or last_over_time(baton_shards{state="degraded"}[1m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A shard lacks a copy, and may stop if one more manager fails"
          description: "baton shard ls shows which copy is not up. Start its manager, or remove it and start another."
      - alert: BatonManagerNotScraped
        expr: up{job="baton-manager"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} gives no metrics"
          description: "If the manager runs, compare its --http with the target."
      - alert: BatonNotReady
        expr: baton_ready{check!="draining"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} fails the check {{ $labels.check }}"
          description: "Its /readyz?verbose and its log say why."
      - alert: BatonAuditViolation
        expr: baton_audit_violations_total > 0
        labels: {severity: critical}
        annotations:
          summary: "The ledger broke a promise"
          description: "Run baton audit status, and keep a copy of the data directory of {{ $labels.instance }}."
      - alert: BatonTasksQuarantined
        expr: max without (instance) (baton_tasks{state="quarantined"} or last_over_time(baton_tasks{state="quarantined"}[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "Payloads of queue {{ $labels.queue }} are damaged or missing"
          description: "baton task ls --state quarantined names the tasks; check the disks with baton fsck."
      - alert: BatonWriteDropped
        expr: baton_dropped_writes > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} dropped the end of its log after a crash"
          description: "If the disk damaged it, confirmed work is lost. Look at the files in dropped/ of its data directory, then remove them."
      - alert: BatonTasksHeld
        expr: max without (instance) (baton_tasks{state="held"} or last_over_time(baton_tasks{state="held"}[1m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Tasks of queue {{ $labels.queue }} wait for a decision"
          description: "baton task ls --state held names them."
      - alert: BatonQueueStalled
        expr: >-
          max without (instance) ((baton_queue_stalled_seconds or last_over_time(baton_queue_stalled_seconds[1m])) > 0
          unless (baton_queue_paused or last_over_time(baton_queue_paused[1m])) == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} has tasks that are due, and finishes none"
          description: "baton queue show says what its oldest task waits for, or why its attempts fail."
      - alert: BatonKeyWindowShrunk
        expr: min without (instance) (baton_queue_key_window_ratio or last_over_time(baton_queue_key_window_ratio[1m])) < 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} forgets idempotency keys before its key_window ends"
          description: "It has more keys than its key_count or the cluster allows. baton queue show says how far they reach back. If that is enough, lower its key_window."
      - alert: BatonKeysUsedUp
        expr: max without (instance) (max_over_time(baton_idempotency_keys_used_up[5m])) == 1
        labels: {severity: critical}
        annotations:
          summary: "Tasks with an idempotency key are refused"
          description: "The cluster remembers 10 million keys, and none has expired. Lower the key_window of queues that have many."
      - alert: BatonCatalogFilling
        expr: max without (instance) (baton_catalog_bytes or last_over_time(baton_catalog_bytes[1m])) > 48 * 1024 * 1024
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The catalog is three quarters full"
          description: "From 56 MiB on, AMQP clients can declare nothing. baton exchange ls shows where the bindings are, and baton exchange unbind removes them."
      - alert: BatonAmqpStaleRoutes
        expr: increase(baton_amqp_dropped_total{reason="stale_routes"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has dropped AMQP messages while it was cut off from the center"
          description: "They reached no queue that it knew of. If one was declared or bound meanwhile, it lacks them. The manager's log names an exchange."
      - alert: BatonQueueBehind
        expr: >-
          max without (instance) ((baton_queue_ready_wait_seconds or last_over_time(baton_queue_ready_wait_seconds[1m])) > 900
          unless (baton_queue_paused or last_over_time(baton_queue_paused[1m])) == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Queue {{ $labels.queue }} has a task that has been ready for over 15 minutes"
          description: "baton task explain says what a task waits for. Often workers are missing."
      - alert: BatonQueueFailing
        # The second line holds through backoffs that are longer than the window of the first.
        expr: >-
          sum by (queue) (rate(baton_queue_failures_total[10m])) > sum by (queue) (rate(baton_queue_finished_total{outcome="done"}[10m]))
          or max by (queue) ((baton_queue_failures_in_a_row or last_over_time(baton_queue_failures_in_a_row[1m])) >= 10
          and (baton_queue_retrying_tasks or last_over_time(baton_queue_retrying_tasks[1m])) > 0)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Most attempts of queue {{ $labels.queue }} fail or time out"
          description: "baton queue ls has the latest reason. Pause the queue to save its tasks' attempts."
      - alert: BatonTasksDying
        expr: >-
          sum by (queue) (rate(baton_queue_finished_total{outcome="dead"}[10m]))
          / sum by (queue) (rate(baton_queue_finished_total{outcome=~"done|dead"}[10m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the tasks of queue {{ $labels.queue }} die"
          description: "baton dead ls has the reasons."
      # Only a topic's leader has its metrics, so these three outlast an election in the same way.
      - alert: BatonTopicSealed
        expr: max by (topic) (baton_topic_sealed or last_over_time(baton_topic_sealed[1m])) == 1
        labels: {severity: critical}
        annotations:
          summary: "Topic {{ $labels.topic }} may have lost events, and takes no more"
          description: "It can still be read. Copy it to a new topic, as docs/operations.md shows."
      - alert: BatonEventsLost
        # The count stays until a seek, so the alert ends an hour after the last loss.
        expr: >-
          max by (topic, queue) (baton_subscription_lost_events or last_over_time(baton_subscription_lost_events[1m])) > 0
          unless max by (topic, queue) (baton_subscription_lost_events or last_over_time(baton_subscription_lost_events[1m]))
          == max by (topic, queue) (last_over_time(baton_subscription_lost_events[1d] offset 1h))
        labels: {severity: critical}
        annotations:
          summary: "Queue {{ $labels.queue }} has missed {{ $value }} events of topic {{ $labels.topic }}"
          description: "They were dropped before they became tasks. Start or add workers, and raise the limits with baton topic set."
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
          description: "baton topic show has its unfinished tasks. At --ahead, workers are missing or slow. Below it, see the log of the topic's leader."
      - alert: BatonAttemptsCutOff
        expr: >-
          sum without (instance) (rate(baton_claims_uncertain_total[10m]))
          / sum without (instance) (rate(baton_claims_granted_total[10m])) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of attempts are cut off"
          description: "Workers die, or leases or timeouts are too short. Work may be done twice."
      - alert: BatonCertificateEnding
        expr: baton_tls_remaining_seconds <= 30 * 86400 unless baton_tls_remaining_seconds > baton_tls_lifetime_seconds / 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          description: "baton cert renew makes a new tls.crt. docs/security.md tells how to replace an authority."
      - alert: BatonTlsFilesRefused
        expr: baton_tls_files_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use the files in its --tls-dir"
          description: "It goes on with the earlier ones, but would not start again. Its log has the reason."
      - alert: BatonDiskFilling
        expr: baton_disk_free_bytes / baton_disk_size_bytes < 0.15
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has less than 15% free"
          description: "Below --disk-free-min no new tasks are taken. Make room, or work tasks off."
      - alert: BatonSyncSlow
        expr: histogram_quantile(0.99, rate(baton_sync_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Syncs of {{ $labels.instance }} take more than 250 ms"
          description: "Every confirmation and claim waits for one. See what else uses the disk."
