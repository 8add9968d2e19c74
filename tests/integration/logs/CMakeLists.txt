baton_add_script_test(NAME logs SCRIPT logs_test.py)
