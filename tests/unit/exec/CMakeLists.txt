if(BATON_SANITIZE STREQUAL thread)
  set(left_out "~[vfork]")  # see scripts/dev tsan
endif()
baton_add_test(NAME exec_test KIND unit LIBRARIES baton::exec ARGUMENTS ${left_out}
  SOURCES
    child_files_test.cc
    child_process_test.cc
    kept_output_test.cc
    nack_wish_test.cc)
