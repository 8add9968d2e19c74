# Several real centers. The campaign also runs the slow cases.
foreach(name commands failover faults founding history manual)
  baton_add_script_test(NAME centers_${name} SCRIPT ${name}_test.py)
endforeach()
