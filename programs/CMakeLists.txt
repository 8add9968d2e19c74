# The three programs: only wiring and verbs.

# The optimised libraries of each daemon, for baton_link_first.
set(common_libraries base proto net storage raft access client http)
set(center_libraries log center_core center_storage center_service)
set(manager_libraries manager_core manager_storage manager_service amqp amqp_wire)

add_subdirectory(node)
add_subdirectory(center)
add_subdirectory(manager)
add_subdirectory(baton)
