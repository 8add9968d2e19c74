baton_add_script_test(NAME http_api SCRIPT api_test.py TIMEOUT 300)
baton_add_script_test(NAME http_failures SCRIPT failures_test.py TIMEOUT 300)
baton_add_script_test(NAME http_examples SCRIPT examples_test.py)
