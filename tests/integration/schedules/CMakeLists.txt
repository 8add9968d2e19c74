# Schedules at real daemons. The campaign also runs the slow cases.
baton_add_script_test(NAME schedules_verbs SCRIPT verbs_test.py)
baton_add_script_test(NAME schedules_troubles SCRIPT troubles_test.py)
baton_add_script_test(NAME schedules_times SCRIPT times_test.py)
