# A short run; scripts/exactly_once.sh runs longer ones.
baton_add_script_test(NAME exactly_once SCRIPT exactly_once.py PROCESSORS 2 LABELS slow
  ARGUMENTS --seconds 60)
baton_add_script_test(NAME exactly_once_agents SCRIPT exactly_once.py LABELS slow
  ARGUMENTS --agents --seconds 15 --rate 60 --period 6)
baton_add_script_test(NAME judgement SCRIPT judgement_test.py KIND checks NEEDS baton_for_scripts)
baton_add_script_test(NAME chaos SCRIPT chaos_test.py)
