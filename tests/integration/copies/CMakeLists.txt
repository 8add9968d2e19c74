# Three copies at real managers. The campaign also runs the slow cases, and the scripts that have no others.
foreach(name by_hand commands damage disks failover growing lists loss sickness workflows)
  baton_add_script_test(NAME copies_${name} SCRIPT ${name}_test.py)
endforeach()
