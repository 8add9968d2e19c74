baton_add_script_test(NAME demo SCRIPT demo_test.py TIMEOUT 300)
baton_add_script_test(NAME tutorial SCRIPT tutorial_test.py TIMEOUT 600)
