# Whole clusters: the real nodes and the real client library in a simulated world.
add_library(baton_sim_cluster STATIC
  ../backups/restore_check.cc
  ../backups/restored_cluster.cc
  ../backups/sim_backups.cc
  ../copies/copy_check.cc
  ../copies/sim_faults_copies.cc
  ../copies/sim_managers.cc
  ../copies/sim_shard_operator.cc
  ../machines/sickness_check.cc
  ../machines/sim_faults_machines.cc
  ../machines/sim_probe.cc
  ../moves/capacity.cc
  ../moves/move_check.cc
  ../moves/sim_move_operator.cc
  ../moves/sim_moves.cc
  ../schedules/schedule_checkers.cc
  ../schedules/sim_schedule_client.cc
  ../schedules/sim_schedules.cc
  ../topics/sim_subscribers.cc
  ../topics/sim_topic_operator.cc
  ../topics/sim_topic_user.cc
  ../topics/sim_topics.cc
  ../topics/topic_book.cc
  ../topics/topic_checkers.cc
  ../workflows/inbox_book.cc
  ../workflows/inbox_checkers.cc
  ../workflows/sim_inbox_user.cc
  ../workflows/sim_inbox_worker.cc
  ../workflows/sim_workflow_user.cc
  ../workflows/sim_workflow_worker.cc
  ../workflows/sim_workflows.cc
  ../workflows/workflow_checkers.cc
  ledger_contents.cc
  raft_watch.cc
  replica_check.cc
  runs_transport.cc
  sim_agent.cc
  sim_agent_inspector.cc
  sim_agent_operator.cc
  sim_boot.cc
  sim_center_operator.cc
  sim_centers.cc
  sim_client.cc
  sim_cluster.cc
  sim_consumer.cc
  sim_daemon.cc
  sim_damage.cc
  sim_faults.cc
  sim_faults_centers.cc
  sim_holds.cc
  sim_inspector.cc
  sim_logger.cc
  sim_notes.cc
  sim_operator.cc
  sim_plan.cc
  sim_producer.cc
  sim_program.cc
  sim_rogue.cc
  sim_run.cc
  sim_shrink.cc
  sim_tasks.cc)
target_link_libraries(baton_sim_cluster
  PUBLIC baton::sim_world baton::sim_env baton::sim_notes baton::sim_life baton::client baton::agent
         baton::center_service baton::manager_service baton::restore)
baton_test_code(baton_sim_cluster HOT)

add_executable(baton_sim baton_sim.cc)
target_link_libraries(baton_sim PRIVATE baton_sim_cluster CLI11::CLI11)
baton_test_code(baton_sim FLAGS)
add_library(baton_sim_free_lists OBJECT free_lists.cc)
baton_test_code(baton_sim_free_lists HOT)
if(NOT BATON_SANITIZE)
  target_link_libraries(baton_sim PRIVATE baton_sim_free_lists)
endif()
baton_register_test(sim/baton_sim SMOKE TIMEOUT 1800 COMMAND $<TARGET_FILE:baton_sim> --seeds 1..20)

baton_add_test(NAME cluster_sim_test KIND sim
  SOURCES ../copies/lost_lead_test.cc ../moves/moves_sim_test.cc ../schedules/schedule_scenarios_test.cc
          added_center_test.cc cluster_sim_test.cc
  LIBRARIES baton_sim_cluster baton::scripted_connection)
