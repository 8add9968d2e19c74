#include "agent/attempt.h"

#include <chrono>
#include <utility>

#include "agent/exec/claim_words.h"
#include "agent/exec/command_times.h"
#include "common/base/text/duration_text.h"

namespace baton::agent {
namespace {

constexpr Duration kSaveAgainAfter = std::chrono::seconds(1);

client::Progress overlaid(client::Progress older, client::Progress newer) {
  if (newer.percent) older.percent = newer.percent;
  if (newer.percent || !newer.text.empty()) older.text = std::move(newer.text);
  if (newer.checkpoint) older.checkpoint = std::move(newer.checkpoint);
  return older;
}

}  // namespace

Attempt::Attempt(Context context, client::Claim claim, Closure on_over)
    : context_(context), claim_(std::move(claim)), on_over_(std::move(on_over)) {}

Attempt::~Attempt() {
  context_.loop.cancel(start_report_);
  context_.loop.cancel(time_over_);
}

void Attempt::start(Machine& machine) {
  context_.result_limits.refresh(claim_.delivery().queue);
  ProgramEvents events;
  events.on_output = guarded([this](LogStream stream, std::string_view bytes, Closure ready) {
    on_output(stream, bytes, std::move(ready));
  });
  events.on_remark = guarded([this](const std::string& text) { remark(text); });
  events.on_progress = guarded([this](client::Progress made) { on_progress(std::move(made)); });
  events.on_end = guarded([this](const ProgramEnd& end) { on_end(end); });
  auto started = machine.start(claim_.delivery(), std::move(events));
  if (started.status().code() == ErrorCode::kInvalidArgument)
    return finish(Ending::kNack, "refused: " + started.status().message(), {.dead = true});
  if (!started.ok()) return on_end({ProgramEnd::Kind::kNotStarted, started.status().message()});
  program_ = std::move(started).value();
  context_.logger.info("task started",
                       {task(), kv("attempt", claim_.delivery().attempt),
                        kv("checkpoint_bytes", claim_.delivery().checkpoint.size())});
  start_report_ = context_.loop.call_after(exec::kReportStartAfter, [this] {
    if (program_) claim_.report_start();
  });
  time_limit_.emplace(context_.loop, context_.admin, claim_, context_.options.kill_grace,
                      [this] { stop(Ending::kTimeOut, timeout_reason(time_limit_->limit())); });
  if (const Millis limit = context_.options.time_limit; limit > Millis(0)) {
    time_over_ = context_.loop.call_after(
        limit, [this, limit] { stop(Ending::kNack, "time over: the limit is " + to_text(limit)); });
  }
}

// ---- output ------------------------------------------------------------------------------------

void Attempt::on_output(LogStream stream, std::string_view bytes, Closure ready) {
  if (too_much_output()) return;
  output_bytes_ += bytes.size();
  if (stream == LogStream::kStdout) stdout_.add(bytes);
  if (!bytes.empty()) mid_line_ = bytes.back() != '\n';
  claim_.write_log(stream, std::string(bytes), std::move(ready));
  if (too_much_output()) stop(Ending::kNack, output_reason());
}

void Attempt::remark(const std::string& text) {
  claim_.write_log(LogStream::kStderr,
                   (std::exchange(mid_line_, false) ? "\n" : "") + exec::log_remark(text));
}

bool Attempt::too_much_output() const {
  return context_.options.output_limit > 0 && output_bytes_ > context_.options.output_limit;
}

std::string Attempt::output_reason() const {
  return "too much output: the limit is " + bytes_text(context_.options.output_limit);
}

// ---- checkpoints -------------------------------------------------------------------------------

void Attempt::want_hand_over(bool wanted) {
  if (!program_ || after_stop_ || wanted == asked_) return;
  if (wanted) context_.logger.info("asking for a checkpoint", {task()});
  program_->want_checkpoint(wanted);
  // Set afterwards, because a checkpoint reported inside that call is older than the request.
  asked_ = wanted;
  answered_ = false;
}

void Attempt::on_progress(client::Progress progress) {
  if (progress.checkpoint) answered_ = asked_ && !progress.checkpoint->empty();
  unsaved_ = overlaid(std::move(unsaved_).value_or(client::Progress()), std::move(progress));
  if (!saving_) save();
}

void Attempt::save() {
  saving_ = unsaved_.has_value() && !claim_.superseded();
  if (!saving_) return;
  const auto sent = std::make_shared<client::Progress>(*std::exchange(unsaved_, std::nullopt));
  const bool answers_request = answered_ && sent->checkpoint.has_value();
  claim_.save(*sent, [weak = weak_from_this(), claim = claim_, tell = context_.events.on_saved,
                      sent, answers_request](const client::OperationResult& result) {
    if (result.status.ok() && tell) tell(claim, *sent);
    if (const auto self = weak.lock()) self->on_saved(*sent, answers_request, result.status);
  });
}

void Attempt::on_saved(const client::Progress& saved, bool answers_request, const Status& status) {
  if (status.ok() && answers_request && answered_) stop(Ending::kHandOver);
  if (!status.ok() && status.code() != ErrorCode::kClaimSuperseded)
    context_.logger.warn("progress not saved", {task(), kv("error", status)});
  if (!is_retriable(status.code())) return save();
  unsaved_ = overlaid(saved, std::move(unsaved_).value_or(client::Progress()));
  context_.loop.call_after(kSaveAgainAfter, guarded([this] { save(); }));
}

// ---- ending ------------------------------------------------------------------------------------

void Attempt::abandon() { stop(Ending::kRelease); }

void Attempt::stop(Ending ending, std::string reason) {
  if (!program_ || after_stop_) return;
  after_stop_ = ending;
  stop_reason_ = std::move(reason);
  program_->stop(context_.options.kill_grace);
}

void Attempt::on_end(const ProgramEnd& end) {
  const auto ended = std::move(program_);
  if (claim_.superseded()) return finish(Ending::kRelease);  // This only frees the slot.
  if (too_much_output()) return finish(Ending::kNack, output_reason());
  switch (end.kind) {
    case ProgramEnd::Kind::kSucceeded:
      return acknowledge(end.late_writer);
    case ProgramEnd::Kind::kSuspended:
      suspend_ = end.suspend;
      return finish(Ending::kSuspend);
    case ProgramEnd::Kind::kFailed:
      return finish(Ending::kNack, end.reason, end.nack);
    case ProgramEnd::Kind::kStopped:
      return finish(after_stop_.value_or(Ending::kRelease), stop_reason_);
    case ProgramEnd::Kind::kNotStarted:
      context_.logger.error("cannot start a task", {task(), kv("reason", end.reason)});
      context_.loop.call_after(exec::kStartPause,
                               guarded([this] { finish(Ending::kReleaseUnstarted); }));
  }
}

void Attempt::acknowledge(exec::LateWriter late) {
  unsaved_.reset();
  const auto ack = [this, late](std::size_t bytes_max) {
    result_ = exec::result_of(stdout_, bytes_max, late, context_.options.result_type);
    if (!result_.cut_note.empty()) remark("the result is cut, since " + result_.cut_note);
    finish(Ending::kAck, result_.bytes);
  };
  if (stdout_.size() == 0) return ack(0);
  context_.result_limits.with_limit(claim_.delivery().queue, guarded(ack));
}

void Attempt::finish(Ending ending, std::string text, client::NackOptions nack) {
  save();  // Operations keep their order, so the next attempt gets this.
  client::OperationCallback done;
  if (context_.events.on_ending) done = context_.events.on_ending(claim_, ending, text, result_);
  switch (ending) {
    case Ending::kAck:
      claim_.ack(std::move(text), result_.ack_options(), std::move(done));
      break;
    case Ending::kNack:
      claim_.nack(std::move(text), nack, std::move(done));
      break;
    case Ending::kRelease:
    case Ending::kReleaseUnstarted:
      claim_.release(ending == Ending::kRelease, std::move(done));
      break;
    case Ending::kTimeOut:
      if (time_limit_) claim_.time_out(time_limit_->limit(), std::move(done));
      break;
    case Ending::kSuspend:
      claim_.suspend(std::move(suspend_), std::move(done));
      break;
    case Ending::kHandOver:
      claim_.hand_over(std::move(done));
      break;
  }
  on_over_();
}

}  // namespace baton::agent
