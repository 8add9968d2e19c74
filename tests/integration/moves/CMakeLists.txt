# Drains, repairs and balance with real daemons. The campaign also runs the slow cases.
baton_add_script_test(NAME moves_clients SCRIPT clients_test.py)
baton_add_script_test(NAME moves_drain SCRIPT drain_test.py)
baton_add_script_test(NAME moves_placement SCRIPT placement_test.py)
