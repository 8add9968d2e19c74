baton_add_script_test(NAME bad_input SCRIPT bad_input_test.py PROCESSORS 2)
