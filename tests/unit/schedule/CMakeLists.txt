baton_add_test(NAME schedule_test KIND unit LIBRARIES baton::schedule
  SOURCES cron_test.cc run_plan_test.cc schedule_values_test.cc timetable_test.cc zones_test.cc)
