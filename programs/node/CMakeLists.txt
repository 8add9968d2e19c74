# A center or a manager with its door: what the daemons and `baton dev` run.
add_library(baton_node STATIC
  center_with_door.cc
  ledger_metrics.cc
  manager_with_door.cc
  metric_list.cc
  node_door.cc
  process_metrics.cc
  top_queues.cc)
add_library(baton::node ALIAS baton_node)
target_include_directories(baton_node SYSTEM PRIVATE "${PROJECT_BINARY_DIR}/generated")
target_link_libraries(baton_node
  PUBLIC baton::center_service baton::manager_service baton::daemon prometheus-cpp::core
  PRIVATE baton::amqp baton::http baton::warnings)
# Each daemon links only its own kind of node.
baton_compile_alone(center_with_door.cc ledger_metrics.cc manager_with_door.cc)
baton_optimise_lightly(baton_node)
