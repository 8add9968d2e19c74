# The campaign runs the slow cases.
baton_add_script_test(NAME outbox SCRIPT outbox_test.py)
