#include "center/service/queries/task_queries.h"

#include <cstdint>
#include <memory>
#include <utility>

#include "center/service/queries/answers.h"
#include "center/storage/wire_values.h"
#include "common/base/wire/wire_workflow.h"

namespace baton::center {
namespace {

bool asks_for_state(const v1::Query& query) {
  return query.has_task_show() || query.has_task_wait() || query.has_task_explain();
}

// A record stays in its manager's files for a while after it was deleted, so only the ledger can tell
// whether it may still be read.
Status check_kept(const v1::Query& query, const TaskView& task) {
  const auto not_kept = [&task](const std::string& what) {
    return Status(ErrorCode::kNotFound,
                  "the " + what + " of task " + to_string(task.task) + " is not kept any more");
  };
  const bool is_finished = task.state == TaskState::kDone || task.state == TaskState::kCancelled;
  if (query.has_task_payload() && (task.deleted || (is_finished && !task.payload_kept)))
    return not_kept("payload");
  if (query.has_task_result() && task.deleted && task.result) return not_kept("result");
  if (query.has_task_checkpoint() && task.deleted && task.checkpoint_bytes > 0)
    return not_kept("checkpoint");
  // A worker must not build on pieces that a later claim may be changing.
  const Token token(query.task_checkpoint().token() | query.task_workflow().token());
  if (token && (task.state != TaskState::kClaimed || task.token != token))
    return {ErrorCode::kClaimSuperseded, "the claim has ended"};
  return {};
}

void locate_record(const TaskView& task, v1::RecordKind kind,
                   const std::vector<ManagerView>& managers, v1::ChannelAnswer& answer) {
  const bool is_result = kind == v1::RECORD_RESULT;
  const ResultPlace& record = is_result ? task.result : task.checkpoint;
  if (record && manager_of(TaskId(record.shard, Offset(1)), managers).empty()) {
    const std::string what = is_result ? "result" : "checkpoint";
    return set_client_status(
        {ErrorCode::kDataLoss, "the manager that stored the " + what + " was removed"}, answer);
  }
  encode_place(task, kind, answer.mutable_result());
}

// Returns the location of the result, with lsn 0 if the task was completed without one. An acked
// parent keeps its result regardless of how its children end.
void locate_result(const TaskView& task, const std::vector<ManagerView>& managers,
                   v1::ChannelAnswer& answer) {
  if (task.state != TaskState::kDone && !task.result) {
    return set_client_status(
        Status(ErrorCode::kNotFound, "task " + to_string(task.task) + " is " +
                                         std::string(to_string(task.state)) + ": it has no result"),
        answer);
  }
  locate_record(task, v1::RECORD_RESULT, managers, answer);
  answer.set_result_cut(task.result_cut);
}

// Returns the location of the piece that has the byte at `offset`, and an empty result past the end.
void locate_checkpoint(const Ledger& ledger, TaskView task, std::uint64_t offset,
                       v1::ChannelAnswer& answer) {
  const std::vector<Piece> pieces = ledger.checkpoint_pieces(task.task);
  if (pieces.empty()) {
    return set_client_status(
        {ErrorCode::kNotFound, "task " + to_string(task.task) + " has no checkpoint"}, answer);
  }
  for (const Piece& piece : pieces) {
    if (offset < piece.place.bytes) {
      task.checkpoint = piece.place;
      task.checkpoint_token = piece.token;
      answer.set_result_offset(static_cast<std::uint32_t>(offset));
      return locate_record(task, v1::RECORD_CHECKPOINT, ledger.managers(/*removed_too=*/true),
                           answer);
    }
    offset -= piece.place.bytes;
  }
  answer.mutable_answer()->mutable_result()->set_task(task.task.value());
}

}  // namespace

void TaskQueries::ask(TaskQuestion question) {
  if (!question.task.valid()) {
    return question.reply.refuse(invalid_query("no task has this id"));
  }
  auto shared = std::make_shared<TaskQuestion>(std::move(question));
  const Closure done = gate_.on_loop([this, shared] {
    if (try_answer(*shared)) return;
    const Status unreported = ledger().find(shared->task).status();
    report_waits_.add(std::move(*shared), unreported);
  });
  host_.barrier([done, reply = shared->reply](const Status& status) {
    if (status.ok()) return done();
    reply.refuse(Status(ErrorCode::kUnavailable, status.message()));
  });
}

bool TaskQueries::try_answer(const TaskQuestion& question) {
  const Result<TaskView> found = ledger().find(question.task);
  if (found.status().code() == ErrorCode::kUnavailable) return false;
  if (found.ok() && question.unchecked) {
    check_and_answer(question, found.value());
    return true;
  }
  if (found.ok() && question.query.has_task_log()) {
    logs_.ask(question);
    return true;
  }
  if (found.ok() && question.query.has_task_history()) {
    answer_history(question);
    return true;
  }
  if (found.ok() && question.query.has_task_wait() && !has_ended(found.value().state)) {
    end_waits_.add(question);
    return true;
  }
  if (found.ok() && is_forgotten(found.value()) && asks_for_state(question.query)) {
    ends_.ask(question.task, [this, question](const Result<ForgottenEnds::End>& end) {
      if (end.ok()) return answer_forgotten(question, end.value().state, end.value().reason);
      question.reply.refuse(end.status());
    });
    return true;
  }
  v1::ChannelAnswer answer;
  answer.set_index(ledger().index().value());
  answer.set_payload_missing(ledger().is_missing(question.task));
  if (!found.ok()) {
    set_client_status(found.status(), answer);
  } else if (const Status kept = check_kept(question.query, found.value()); !kept.ok()) {
    set_client_status(kept, answer);
  } else if (question.query.has_task_result()) {
    locate_result(found.value(), ledger().managers(/*removed_too=*/true), answer);
  } else if (question.query.has_task_checkpoint()) {
    locate_checkpoint(ledger(), found.value(), question.query.task_checkpoint().offset(), answer);
  } else if (question.query.has_task_workflow()) {
    baton::to_wire(ledger().workflow(question.task, host_.since_entry()),
                   answer.mutable_answer()->mutable_workflow());
  } else if (question.query.has_task_explain()) {
    explain(question, *answer.mutable_answer());
  } else {
    const std::string manager = manager_of(question.task, ledger().managers(/*removed_too=*/true));
    answer.set_manager_removed(manager.empty());
    TaskView shown = found.value();
    if (shown.deleted) shown.payload_kept = false;
    if ((question.rights->on(shown.queue) & kResultReaders) == 0) shown.signals.clear();
    encode_view(std::move(shown).after(host_.since_entry()), manager,
                answer.mutable_answer()->mutable_task());
  }
  if (answer.has_answer()) answer.mutable_answer()->set_index(answer.index());
  question.reply(answer);
  return true;
}

void TaskQueries::check_and_answer(const TaskQuestion& question, const TaskView& task) {
  const auto check = [this, question](const Result<ForgottenEnds::End>& end) {
    const auto& [caller, permit] = question.unchecked.value();
    const Status allowed =
        end.ok() ? access_.check(caller, permit, question.task, end.value().queue) : end.status();
    if (!allowed.ok()) return question.reply.refuse(allowed);
    TaskQuestion checked = question;
    checked.unchecked.reset();
    try_answer(checked);
  };
  is_forgotten(task) ? ends_.ask(task.task, check) : check(ForgottenEnds::End{.queue = task.queue});
}

void TaskQueries::explain(const TaskQuestion& question, v1::Answer& answer) const {
  const Result<Explanation> explained =
      ledger().explain(question.task, host_.since_entry(), question.sees);
  if (!explained.ok()) return set_status(explained.status(), &answer);
  v1::Explanation* wire = answer.mutable_explanation();
  encode_view(ledger().find(question.task).value().after(host_.since_entry()),
              manager_of(question.task, ledger().managers(/*removed_too=*/true)),
              wire->mutable_task());
  wire->set_sentence(explained.value().sentence);
  wire->set_because(static_cast<v1::ExplainCode>(explained.value().because));
  wire->set_other(explained.value().other.value());
}

// Reading the archive takes time. The answer is valid for the index at which the read began.
void TaskQueries::answer_history(const TaskQuestion& question) {
  const v1::TaskHistory& asked = question.query.task_history();
  host_.look_up(
      question.task, asked.cursor(), page_limit(asked.limit()),
      [index = ledger().index(), reply = question.reply](const Result<HistoryPage>& page) {
        v1::ChannelAnswer answer = client_answer_at(index);
        if (!page.ok()) {
          set_client_status(page.status(), answer);
        } else {
          encode_view(page.value(), answer.mutable_answer()->mutable_history());
        }
        reply(answer);
      });
}

void TaskQueries::on_applied(const Effects& effects) {
  ends_.applied(effects);
  answer_end_waits(effects);
  logs_.on_applied(effects);
  report_waits_.retry([this](const TaskQuestion& question) { return try_answer(question); });
}

void TaskQueries::answer_end_waits(const Effects& effects) {
  if (end_waits_.empty()) return;
  for (const Transition& transition : effects.transitions) {
    if (!has_ended(transition.to)) continue;
    for (std::uint32_t i = 0; i < transition.count && !end_waits_.empty(); ++i) {
      for (const TaskQuestion& question : end_waits_.take(TaskId(transition.first.value() + i)))
        answer_ended(question, transition);
    }
  }
}

// The ledger drops the row of most ended tasks. Then only the transition shows how the task ended.
void TaskQueries::answer_ended(const TaskQuestion& question, const Transition& ended) {
  const Result<TaskView> found = ledger().find(question.task);
  if (!found.ok() || !is_forgotten(found.value())) return static_cast<void>(try_answer(question));
  answer_forgotten(question, ended.to, reason_of(ended.cause));
}

void TaskQueries::answer_forgotten(const TaskQuestion& question, TaskState ended,
                                   const std::string& reason) {
  v1::ChannelAnswer answer = client_answer_at(ledger().index());
  answer.set_payload_missing(ledger().is_missing(question.task));
  TaskView view;
  view.task = question.task;
  view.state = ended;
  view.reason = reason;
  const bool explains = question.query.has_task_explain();
  v1::Explanation* explained = explains ? answer.mutable_answer()->mutable_explanation() : nullptr;
  const std::string manager = manager_of(question.task, ledger().managers(/*removed_too=*/true));
  answer.set_manager_removed(manager.empty());
  encode_view(view, manager,
              explains ? explained->mutable_task() : answer.mutable_answer()->mutable_task());
  if (explains) {
    explained->set_because(v1::EXPLAIN_FINISHED);
    explained->set_sentence("it is " + std::string(to_string(ended)) +
                            (reason.empty() ? "" : " (" + reason + ")") +
                            ", and nothing else of it is kept");
  }
  question.reply(answer);
}

}  // namespace baton::center
