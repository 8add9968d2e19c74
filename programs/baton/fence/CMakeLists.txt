# The file behind `baton fence`, which remembers the highest token.
add_library(baton_fence STATIC fence_file.cc fence_holder.cc)
add_library(baton::fence ALIAS baton_fence)
target_link_libraries(baton_fence PUBLIC baton::base PRIVATE baton::warnings)
