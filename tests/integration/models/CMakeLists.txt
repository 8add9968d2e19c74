# Skipped where spin is not installed; scripts/models.sh checks more.
baton_add_script_test(NAME models SCRIPT check_models.py KIND models PROCESSORS 2 ARGUMENTS --quick)
