baton_add_script_test(NAME agent SCRIPT agent_test.py)
