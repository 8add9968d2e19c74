#!/usr/bin/python3
"""One list of cases for the packages of both languages, installed from their archives, against three managers with TLS and users."""
import os
import sys

from shops import stage
import failure_cases
import outbox_cases
import schedule_cases
import setup_cases
import task_cases
import webhook_cases
import worker_cases
import workflow_cases
from centers import run

with stage(with_tools=bool(os.environ.get("BATON_SLOW") or sys.argv[1:])):
    run([
        task_cases.one_language_sends_what_the_other_runs,
        task_cases.a_handler_decides_how_its_attempt_ends,
        task_cases.errors_are_plain_and_nothing_is_half_sent,
        task_cases.a_running_task_shows_its_log_and_progress_and_learns_of_a_cancel,
        worker_cases.a_handler_that_blocks_for_three_leases_keeps_its_claim,
        worker_cases.sigterm_finishes_what_runs_and_takes_nothing_new,
        failure_cases.a_cut_at_each_step_of_a_send_and_a_completion_changes_nothing,
        workflow_cases.a_workflow_needs_one_slot_and_goes_on_in_the_other_language,
        workflow_cases.an_early_signal_needs_no_suspend_and_a_wait_can_time_out,
        workflow_cases.a_replaced_task_has_the_result_of_the_latest,
        setup_cases.an_app_that_was_used_before_gunicorn_forks_works_in_each_child,
        setup_cases.commonjs_can_require_the_package,
        schedule_cases.a_worker_creates_only_missing_schedules_and_a_run_knows_its_time,
        schedule_cases.sync_changes_and_prunes_only_the_schedules_of_its_application,
        schedule_cases.a_worker_that_may_not_create_a_schedule_warns_and_works,
        outbox_cases.with_each_driver_a_commit_makes_one_task_and_a_rollback_none,
        webhook_cases.only_a_genuine_and_recent_webhook_is_accepted,
    ], slow=[
        task_cases.a_wrong_secret_is_named_but_not_shown,
        task_cases.no_manager_and_an_untrusted_one_are_plain_errors,
        task_cases.settings_work_as_people_type_them,
        task_cases.a_result_is_never_invented,
        task_cases.every_option_reaches_the_cluster,
        task_cases.a_key_means_the_same_task_in_both_languages,
        task_cases.a_list_may_be_longer_and_larger_than_a_request,
        task_cases.a_full_queue_delays_a_list_and_keeps_its_order,
        task_cases.many_callers_share_one_app,
        task_cases.a_checkpoint_survives_a_failure_and_only_the_last_attempt_has_children,
        task_cases.events_of_a_topic_are_read_and_handled_by_the_other_language,
        task_cases.hooks_surround_sending_and_running,
        worker_cases.what_outlasts_the_drain_is_given_back,
        worker_cases.workers_that_stop_under_load_leave_no_claim_behind,
        worker_cases.an_unknown_type_waits_for_a_newer_worker_but_only_for_a_day,
        worker_cases.a_passed_time_limit_costs_only_its_own_attempt,
        worker_cases.a_time_limit_is_a_failure_that_a_queue_can_hold,
        worker_cases.a_queue_can_hold_what_outlasts_the_drain,
        worker_cases.a_crash_costs_only_its_own_attempt,
        worker_cases.the_handlers_of_a_killed_worker_end_and_another_runs_its_task,
        worker_cases.workers_have_names_of_their_own_and_start_at_random_managers,
        failure_cases.a_daemon_is_killed_at_each_step_of_a_send,
        failure_cases.a_manager_is_killed_before_it_can_report_a_send,
        failure_cases.a_sender_is_killed_at_each_step_and_sends_its_key_again,
        failure_cases.a_daemon_is_killed_at_each_step_of_a_completion,
        failure_cases.a_worker_is_killed_at_each_step_of_a_completion,
        failure_cases.a_lost_claim_and_a_killed_worker_use_up_no_attempt,
        failure_cases.a_late_first_request_or_answer_makes_no_second_task,
        failure_cases.a_send_that_is_never_answered_has_an_unknown_outcome,
        failure_cases.an_event_whose_answer_is_lost_is_not_published_again,
        failure_cases.a_log_whose_answer_is_lost_has_each_line_once,
        failure_cases.a_worker_and_a_sender_leave_a_hanging_manager,
        failure_cases.without_a_center_sends_succeed_and_completions_wait,
        failure_cases.under_chaos_tasks_run_again_but_none_is_lost_or_made_twice,
        workflow_cases.a_gather_of_ten_thousand_needs_no_kept_results,
        workflow_cases.a_failed_child_can_be_caught_and_one_in_its_parents_series_is_refused,
        workflow_cases.a_gather_waits_again_for_a_child_that_was_redriven,
        workflow_cases.a_gather_makes_its_rounds_as_small_as_the_limits_need,
        workflow_cases.a_parent_that_died_of_its_child_is_repaired_by_two_redrives,
        workflow_cases.a_signal_and_a_cancellation_reach_the_replacement,
        workflow_cases.a_step_that_outlasts_the_drain_is_the_only_one_to_run_again,
        workflow_cases.a_cut_request_of_a_workflow_repeats_no_step,
        workflow_cases.a_worker_is_killed_before_and_after_each_request_of_a_workflow,
        workflow_cases.under_chaos_and_kills_every_workflow_ends_and_makes_each_child_once,
        workflow_cases.a_refused_save_or_wait_fails_the_attempt_and_starts_no_child,
        schedule_cases.a_mistyped_zone_is_logged_as_an_error,
        schedule_cases.pruning_reads_every_page_and_removes_nothing_after_an_error,
        schedule_cases.a_worker_creates_its_schedules_when_the_center_returns,
        outbox_cases.transactions_work_with_sqlalchemy_2_and_the_newest_drivers,
        setup_cases.the_python_package_installs_from_a_git_url,
        setup_cases.a_minified_esbuild_bundle_sends_and_keeps_its_claims,
        setup_cases.a_trace_goes_from_a_sender_into_a_handler_of_the_other_language,
    ])
