baton_add_script_test(NAME harness SCRIPT harness_test.py)
