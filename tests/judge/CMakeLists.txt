# Judges histories that were written to files, whoever wrote them.
add_executable(baton_judge baton_judge.cc)
target_link_libraries(baton_judge PRIVATE baton::history CLI11::CLI11)
baton_test_code(baton_judge BRIEF FLAGS)
baton_link_first(baton_judge base history)
