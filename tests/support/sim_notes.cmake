# Self-identifying payloads and the history events about them.
add_library(baton_sim_notes STATIC
  history_notes.cc
  sim_payload.cc)
add_library(baton::sim_notes ALIAS baton_sim_notes)
target_link_libraries(baton_sim_notes PUBLIC baton::base baton::history)
baton_test_code(baton_sim_notes HOT)
