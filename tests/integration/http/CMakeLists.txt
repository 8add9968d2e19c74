baton_add_script_test(NAME http_api SCRIPT api_test.py)
baton_add_script_test(NAME http_clients SCRIPT clients_test.py)
baton_add_script_test(NAME http_failures SCRIPT failures_test.py)
baton_add_script_test(NAME http_examples SCRIPT examples_test.py)
