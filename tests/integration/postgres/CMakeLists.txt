baton_add_script_test(NAME postgres SCRIPT archive_test.py)
