# These wait for leases and slow tasks far more than they compute, so they start early.
baton_add_script_test(NAME demo SCRIPT demo_test.py TIMEOUT 300)
baton_add_script_test(NAME tutorial SCRIPT tutorial_test.py TIMEOUT 600)
set_tests_properties(integration/demo integration/tutorial PROPERTIES COST 100)
