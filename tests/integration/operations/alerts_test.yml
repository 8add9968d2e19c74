# For `promtool test rules`: half an hour in which all is well and no alert begins, then everything goes wrong.
rule_files:
  - ../../../deploy/prometheus/alerts.yml
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="baton-center"}', values: '1x30 0x40'}
      - {series: 'up{job="baton-manager"}', values: '1x30 0x40'}
      - {series: 'baton_manager_up', values: '1x30 0x40'}
      - {series: 'baton_ready{check="disk"}', values: '1x30 0x40'}
      - {series: 'baton_ready{check="draining"}', values: '0x70'}
      - {series: 'baton_audit_violations_total', values: '0x30 1x40'}
      - {series: 'baton_tasks{state="quarantined"}', values: '0x30 1x40'}
      - {series: 'baton_dropped_writes', values: '0x30 1x34 0x5'}
      - {series: 'baton_tasks{state="held"}', values: '0x30 1x40'}
      - {series: 'baton_queue_ready_wait_seconds{queue="a"}', values: '5x30 1000x40'}
      - {series: 'baton_queue_oldest_ready_age_seconds{queue="a"}', values: '1000x70'}  # its tasks had a delay
      - {series: 'baton_queue_paused{queue="a"}', values: '0x70'}
      - {series: 'baton_queue_ready_wait_seconds{queue="paused"}', values: '1000x70'}
      - {series: 'baton_queue_paused{queue="paused"}', values: '1x70'}
      - {series: 'baton_queue_finished_total{queue="a",outcome="done"}', values: '0+100x70'}
      - {series: 'baton_queue_finished_total{queue="a",outcome="dead"}', values: '0+1x30 40+10x40'}
      - {series: 'baton_queue_failures_total{queue="a",kind="failed"}', values: '0+40x30 1260+60x40'}
      - {series: 'baton_queue_failures_total{queue="a",kind="timed_out"}', values: '0+40x30 1260+60x40'}
      - {series: 'baton_queue_failures_in_a_row{queue="backs_off"}', values: '9x30 200x40'}
      - {series: 'baton_queue_retrying_tasks{queue="backs_off"}', values: '200x70'}
      - {series: 'baton_queue_failures_in_a_row{queue="emptied"}', values: '200x70'}
      - {series: 'baton_queue_retrying_tasks{queue="emptied"}', values: '0x70'}
      - {series: 'baton_claims_granted_total', values: '0+100x70'}
      - {series: 'baton_claims_uncertain_total', values: '0+1x30 40+10x40'}
      - {series: 'baton_disk_size_bytes', values: '100x70'}
      - {series: 'baton_disk_free_bytes', values: '50x30 10x40'}
      - {series: 'baton_sync_seconds_bucket{le="0.1"}', values: '0+100x30 3000x40'}
      - {series: 'baton_sync_seconds_bucket{le="1"}', values: '0+100x70'}
      - {series: 'baton_sync_seconds_bucket{le="+Inf"}', values: '0+100x70'}
    promql_expr_test:
      - expr: ALERTS
        eval_time: 30m
        exp_samples: []
      - expr: count(count by (alertname) (ALERTS{alertstate="firing"}))
        eval_time: 60m
        exp_samples: [{labels: '{}', value: 14}]
      - expr: count by (queue) (ALERTS{alertname="BatonQueueFailing",alertstate="firing"})
        eval_time: 60m
        exp_samples: [{labels: '{queue="a"}', value: 1}, {labels: '{queue="backs_off"}', value: 1}]
      - expr: ALERTS{alertname="BatonWriteDropped"}  # its file was removed
        eval_time: 68m
        exp_samples: []
