# Topics at real daemons. The campaign also runs the slow cases, and the scripts that have no others.
foreach(name commands subscriptions failures ratings two_voters)
  baton_add_script_test(NAME topics_${name} SCRIPT ${name}_test.py)
endforeach()
