baton_add_script_test(NAME restart SCRIPT restart_test.py)
baton_add_script_test(NAME data_dir SCRIPT data_dir_test.py)
baton_add_script_test(NAME restore SCRIPT restore_test.py)
baton_add_script_test(NAME clocks SCRIPT clocks_test.py)
