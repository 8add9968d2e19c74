# For `promtool test rules`: cases that last hours, and so are evaluated less often.
rule_files:
  - ../../../deploy/prometheus/alerts.yml
evaluation_interval: 5m
tests:
  - name: a drain is stuck if nothing moves, also across an election, or if its move never ends
    interval: 1m
    input_series:
      - {series: 'baton_manager_draining{env="idle",instance="c1",manager="m1"}', values: '1x20 stale'}
      - {series: 'baton_manager_draining{env="idle",instance="c2",manager="m1"}', values: '_x21 1x20 0x360'}
      - {series: 'baton_shards_moving{env="idle",instance="c2"}', values: '_x21 0x380'}
      - {series: 'baton_manager_draining{env="endless",manager="m1"}', values: '1x400'}
      - {series: 'baton_manager_draining{env="endless",manager="m2"}', values: '0x400'}
      - {series: 'baton_shards_moving{env="endless"}', values: '1x400'}
    promql_expr_test:
      - expr: &stuck count by (env, manager) (ALERTS{alertname="BatonDrainStuck",alertstate="firing"})
        eval_time: 25m
        exp_samples: []
      - {expr: *stuck, eval_time: 35m, exp_samples: [{labels: '{env="idle",manager="m1"}', value: 1}]}
      - {expr: *stuck, eval_time: 6h, exp_samples: []}
      - {expr: *stuck, eval_time: 395m, exp_samples: [{labels: '{env="endless",manager="m1"}', value: 1}]}
