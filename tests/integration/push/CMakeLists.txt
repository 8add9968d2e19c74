# `baton consume --post`. The campaign also runs the slow cases.
baton_add_script_test(NAME push SCRIPT push_test.py)
