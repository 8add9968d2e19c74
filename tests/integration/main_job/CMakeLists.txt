baton_add_script_test(NAME main_job SCRIPT main_job_test.py)
