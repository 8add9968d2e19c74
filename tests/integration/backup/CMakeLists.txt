baton_add_script_test(NAME backup_create SCRIPT create_test.py)
baton_add_script_test(NAME backup_restore SCRIPT restore_test.py)
