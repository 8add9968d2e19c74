baton_add_script_test(NAME events SCRIPT events_test.py)
