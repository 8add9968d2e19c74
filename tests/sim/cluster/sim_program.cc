#include "tests/sim/cluster/sim_program.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "tests/support/draw.h"
#include "tests/support/history_notes.h"

namespace baton::sim {

SimProgram::SimProgram(SimWorld& world, Loop& loop, Random random, const client::Delivery& task,
                       agent::ProgramEvents events, ProgramNotes& notes)
    : world_(world),
      loop_(loop),
      random_(random),
      token_(task.token),
      events_(std::move(events)),
      notes_(notes),
      run_(world.agents.runs.at(task.token)),
      saves_(!random_.one_in(6)),
      steps_left_(random_.below(10)) {
  // The checkpoint of a plain consumer does not begin with a number.
  const std::string& saved = task.checkpoint;
  if (std::from_chars(saved.data(), saved.data() + saved.size(), steps_left_).ec == std::errc())
    world_.sometimes.happened("program continued from a checkpoint");
  plan_step();
}

SimProgram::~SimProgram() {
  for (const Loop::TimerId timer : {step_timer_, answer_timer_, stop_timer_}) loop_.cancel(timer);
  run_.gone = std::min(run_.gone, world_.agents.stamp());
  notes_.claim.reset();
}

void SimProgram::want_checkpoint(bool wanted) {
  loop_.cancel(answer_timer_);
  // A real host may only now notice a checkpoint that was written before the request.
  if (wanted && saves_ && random_.one_in(4)) write_checkpoint();
  asked_ = wanted;
  if (!wanted) return world_.sometimes.happened("request for a checkpoint withdrawn");
  if (!saves_) return world_.sometimes.happened("request for a checkpoint ignored");
  answer_timer_ = loop_.call_after(up_to(random_, one_of<Duration>(random_, {5ms, 300ms, 3s})),
                                   [this] { write_checkpoint(); });
}

// Until it is gone, the program goes on working and may even finish.
void SimProgram::stop(Duration grace) {
  run_.told_to_stop = world_.agents.stamp();
  run_.stopped_after = std::chrono::duration_cast<Millis>(loop_.now() - began_);
  stop_timer_ = loop_.call_after(up_to(random_, random_.one_in(3) ? grace : 5ms),
                                 [this] { end(agent::ProgramEnd::Kind::kStopped); });
}

void SimProgram::plan_step() {
  const Duration longest = world_.healed ? 20ms : world_.plan.agents.step_time_max;
  step_timer_ = loop_.call_after(up_to(random_, longest), [this] { step(); });
}

void SimProgram::step() {
  const bool stopping = run_.told_to_stop != check::kNever;
  if (!stopping && notes_.claim && notes_.claim->superseded()) run_.steps_after_loss++;
  if (world_.plan.agents.print_bytes_max > 0 && random_.one_in(2)) print();
  if (steps_left_ == 0) {
    if (stopping) world_.sometimes.happened("program finished while being stopped");
    const bool fails = !world_.healed && !world_.plan.well_behaved && random_.one_in(10);
    return end(fails ? agent::ProgramEnd::Kind::kFailed : agent::ProgramEnd::Kind::kSucceeded);
  }
  steps_left_--;
  if (saves_ && !world_.healed && random_.one_in(2)) write_checkpoint();
  plan_step();
}

void SimProgram::print() {
  const bool error = random_.one_in(3);
  std::string text(1 + random_.below(world_.plan.agents.print_bytes_max), ' ');
  for (char& c : text) c = static_cast<char>((error ? 'A' : 'a') + random_.below(26));
  run_.output += text;
  events_.on_output(error ? LogStream::kStderr : LogStream::kStdout, text, {});
}

// The agent may skip a checkpoint in favour of a newer one. Its save then stays unanswered.
void SimProgram::write_checkpoint() {
  const std::uint64_t operation = world_.history.invoke(claim_event(
      check::Action::kExtend, world_.scheduler.now(), notes_.process, run_.task, token_));
  const std::string checkpoint =
      std::to_string(steps_left_) + " steps left at " + std::to_string(operation);
  world_.tasks.book.saved(operation, checkpoint);
  notes_.checkpoints[checkpoint] = {operation, asked_};
  events_.on_progress({.checkpoint = checkpoint});
}

void SimProgram::end(agent::ProgramEnd::Kind kind) {
  run_.gone = world_.agents.stamp();
  const auto on_end = events_.on_end;  // It destroys this program.
  on_end({kind, "exit code 1"});
}

}  // namespace baton::sim
