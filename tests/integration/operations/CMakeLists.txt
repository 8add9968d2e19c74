# What operators use: flags, health, metrics, and the files of deploy/ with the real programs that read them.
baton_add_script_test(NAME operations_health SCRIPT health_test.py)
baton_add_script_test(NAME operations_metrics SCRIPT metrics_test.py)
baton_add_script_test(NAME operations_dropped SCRIPT dropped_test.py)
baton_add_script_test(NAME operations_haproxy SCRIPT haproxy_test.py)
baton_add_script_test(NAME operations_nginx SCRIPT nginx_test.py)
baton_add_script_test(NAME mishaps SCRIPT mishaps_test.py)
