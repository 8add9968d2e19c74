# Checks that the ledger entries of each release still have their recorded effects.
add_library(baton_ledger_recording STATIC replay/coverage.cc replay/effects_text.cc replay/recording.cc)
target_link_libraries(baton_ledger_recording PUBLIC baton::center_core baton::proto)
baton_test_code(baton_ledger_recording)

add_executable(baton_record_ledger replay/record_ledger.cc)
target_link_libraries(baton_record_ledger
  PRIVATE baton_ledger_recording baton_ledger_model baton_sim_cluster baton::center_storage)
baton_test_code(baton_record_ledger)

baton_add_test(NAME ledger_replay_test KIND format
  SOURCES replay/ledger_replay_test.cc
  LIBRARIES baton_ledger_recording baton::center_storage)
target_compile_definitions(ledger_replay_test PRIVATE BATON_RECORDINGS_DIR="${CMAKE_CURRENT_SOURCE_DIR}/replay"
  BATON_RELEASE_LIST="${PROJECT_SOURCE_DIR}/scripts/releases.txt")
