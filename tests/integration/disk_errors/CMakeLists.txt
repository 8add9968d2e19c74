baton_add_script_test(NAME disk_errors SCRIPT disk_errors_test.py)
