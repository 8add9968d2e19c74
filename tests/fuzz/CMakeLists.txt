# Fuzz targets: one file each, named after what they attack (docs/internals/testing.md, "Fuzzing").
#
# In the preset `fuzz` they are linked with libFuzzer. Everywhere else a small main runs the corpora, as ordinary
# tests.
if(NOT TARGET baton::center_service OR NOT TARGET baton::manager_service)
  return()
endif()
set(CMAKE_UNITY_BUILD OFF)  # nearly every file is a program of its own

# Helpers for the targets that run whole nodes.
add_library(baton_fuzz_nodes STATIC raw_connection.cc manager_world.cc ../unit/manager/service/fake_center.cc)
target_link_libraries(baton_fuzz_nodes
  PUBLIC baton::center_service baton::manager_service baton::sim_env baton::sim_world)
baton_test_code(baton_fuzz_nodes)

if(BATON_FUZZ)
  add_library(baton_fuzz_main INTERFACE)
  target_compile_definitions(baton_fuzz_main INTERFACE BATON_LIBFUZZER)
  target_link_options(baton_fuzz_main INTERFACE -fsanitize=fuzzer)
else()
  add_library(baton_fuzz_main STATIC replay_main.cc)
  baton_test_code(baton_fuzz_main)
endif()

# baton_add_fuzz_target(name source... LIBRARIES baton::x ... [CODE FLAGS]): the program fuzz_<name> and the test fuzz/<name>.
function(baton_add_fuzz_target name)
  cmake_parse_arguments(ARG "" "CODE" "LIBRARIES" ${ARGN})
  add_executable(fuzz_${name} ${name}.cc ${ARG_UNPARSED_ARGUMENTS})
  target_link_libraries(fuzz_${name} PRIVATE ${ARG_LIBRARIES} baton_fuzz_main)
  baton_test_code(fuzz_${name} ${ARG_CODE})
  if(BATON_FUZZ)
    return()
  endif()
  baton_register_test(fuzz/${name} TIMEOUT 900
    COMMAND fuzz_${name} "${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name}")
endfunction()

baton_add_fuzz_target(frame_decoder LIBRARIES baton::net)                                           # T1
baton_add_fuzz_target(client_requests LIBRARIES baton_fuzz_nodes)                                   # T2
baton_add_fuzz_target(session_ledger relay_node.cc LIBRARIES baton_small_sim baton::manager_core)   # T3
baton_add_fuzz_target(recovery_readers LIBRARIES baton::manager_storage baton::sim_env)             # T4
baton_add_fuzz_target(ledger_bytes LIBRARIES baton_ledger_model baton::center_storage baton::sim_env)  # T5
baton_add_fuzz_target(typed_texts LIBRARIES baton::access baton::commands baton::storage CODE FLAGS)  # T6
baton_add_fuzz_target(client_library raw_connection.cc LIBRARIES baton::client baton::sim_world)          # T7
baton_add_fuzz_target(center_channel LIBRARIES baton_fuzz_nodes)                                    # T8
baton_add_fuzz_target(manager_links LIBRARIES baton_fuzz_nodes)                                     # T8
baton_add_fuzz_target(http_requests LIBRARIES baton_fuzz_nodes baton::http nlohmann_json::nlohmann_json)  # T9
baton_add_fuzz_target(segment_scanner LIBRARIES baton::storage)                                     # T10
baton_add_fuzz_target(tls_filter LIBRARIES baton::cert)                                             # T11
baton_add_fuzz_target(topic_requests ../sim/cluster/sim_boot.cc LIBRARIES baton_fuzz_nodes)         # T12
baton_add_fuzz_target(amqp_frames LIBRARIES baton_fuzz_nodes baton::amqp)                           # T13
baton_add_fuzz_target(schedule_times LIBRARIES baton::schedule)                                     # T14

# Writes the seeds of the corpora from real encodings: fuzz_make_corpus DIR.
add_executable(fuzz_make_corpus EXCLUDE_FROM_ALL
  make_corpus.cc corpus.cc corpus_clients.cc corpus_ledger.cc corpus_manager.cc corpus_storage.cc
  corpus_topics.cc corpus_amqp.cc)
target_link_libraries(fuzz_make_corpus
  PRIVATE baton::net baton::center_storage baton::manager_storage baton::amqp baton_ledger_model)
baton_test_code(fuzz_make_corpus)
