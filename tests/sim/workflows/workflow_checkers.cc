#include "tests/sim/workflows/workflow_checkers.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace baton::sim {
namespace {

// Goes through the feed in order, and compares each change with what the programs know.
class WorkflowJudge {
 public:
  WorkflowJudge(const WorkflowBook& book, SimWorld& world) : book_(book), world_(world) {}

  void run() {
    for (const client::Event& event : book_.feed) read(event);
    for (const auto& [token, claim] : book_.claims) {
      if (claim.suspend_confirmed && !suspended_.contains(token) &&
          book_.has_ended(claim.delivery.task))
        fail("W1", claim.delivery.task, "has lost a confirmed suspend");
    }
    for (const auto& [key, task] : newest_) {
      if (tasks_[task].state != State::kDone)
        fail("W5", task, "is the last of its key, and has not run");
    }
    check_rate(rated_, world_.plan.workflows.queue_rate, "queue");
    for (const auto& [key, grants] : rated_by_key_)
      check_rate(grants, world_.plan.workflows.key_rate, "key");
  }

 private:
  using State = client::TaskState;
  using Grants = std::vector<const client::Event*>;

  struct Task {
    State state = State::kNone;
    bool was_claimed = false;
    std::set<std::string> checkpoints{""};  // Its next claim must carry one of these.
    std::size_t signal_count = 0;
    std::vector<Signal> signals;  // of its last claim
    client::SuspendOptions wait;  // until a worker gets the task again
    SimTime suspended_at{0};
    std::vector<TaskId> awaited;  // until it is ready again
  };

  void fail(const std::string& checker, TaskId task, const std::string& what) {
    world_.fail(checker + " task " + to_string(task) + " " + what);
  }
  void count(const std::string& what, bool happened = true) {
    if (happened) world_.sometimes.happened(what);
  }
  static bool is_over(State state) {
    return state == State::kDone || state == State::kCancelled || state == State::kDead;
  }

  void read(const client::Event& event) {
    const BookedProduce& produce = *book_.tasks.at(event.task).produce;
    if (produce.queue == kInboxQueue) return;
    Task& task = tasks_[event.task];
    if (event.cause == "signal") {
      task.signal_count++;
      count("signal to a " + std::string(to_string(task.state)) + " task");
    }
    if (event.to == State::kNone || event.to == task.state) return;
    if (task.state == State::kNone) check_creation(event.task, produce);
    if (event.cause == "steps_lost") fail("W1", event.task, "has lost its steps");
    if (event.cause == "suspended") begin_wait(event, task);
    if (event.to == State::kReady) check_children_ended(event.task, task);
    if (produce.options.parent) check_birth(event, produce.options.parent_token);
    if (!produce.options.order_key.empty()) check_series(event, task, produce.options);
    if (event.to == State::kClaimed) read_grant(event, task, produce);
    if (event.cause == "undelivered" && !book_.claims.contains(event.token))
      leave_out_of_rates(event.token, produce.options.fair_key);
    if (event.to == State::kDone || event.to == State::kCancelled) check_signal_answers(event);
    count("sleeper redriven", event.cause == "redriven" && event.to == State::kDelayed);
    count("claim expired between steps",
          event.cause == "expired" && !task.checkpoints.contains(""));
    task.state = event.to;
  }

  void read_grant(const client::Event& grant, Task& task, const BookedProduce& produce) {
    task.was_claimed = true;
    if (produce.queue == kRatedQueue) rated_.push_back(&grant);
    if (!produce.options.fair_key.empty())
      rated_by_key_[produce.options.fair_key].push_back(&grant);
    const auto claim = book_.claims.find(grant.token);
    if (claim == book_.claims.end()) return;
    check_steps(claim->second, task);
    check_signals(grant, claim->second.delivery.signals, task);
    check_wait_is_over(grant, task);
    for (const BookedSave& save : claim->second.saves) check_results(save);
  }

  // ---- W1: steps ----

  void check_steps(const BookedClaim& claim, Task& task) {
    const auto unpadded = [](const std::string& text) { return text.substr(0, text.find('.')); };
    const std::string& checkpoint = claim.delivery.checkpoint;
    if (!task.checkpoints.contains(checkpoint)) {
      fail("W1", claim.delivery.task,
           "goes on from '" + unpadded(checkpoint) + "' instead of '" +
               unpadded(*task.checkpoints.begin()) + "'");
    }
    count("workflow went on after an unconfirmed save", task.checkpoints.size() > 1);
    task.checkpoints = {checkpoint};
    for (const BookedSave& save : claim.saves) {
      if (save.confirmed) task.checkpoints.clear();
      task.checkpoints.insert(save.checkpoint);
    }
  }

  // ---- W2: signals ----

  [[nodiscard]] const std::deque<BookedSignal>& sent_to(TaskId task) const {
    static const std::deque<BookedSignal> kNothing;
    const auto sent = book_.signals.find(task);
    return sent == book_.signals.end() ? kNothing : sent->second;
  }

  void check_signals(const client::Event& grant, const std::vector<Signal>& carried, Task& task) {
    // A grant that a manager fetches again after a lost link may also have later signals.
    if (carried.size() < task.signal_count)
      fail("W2", grant.task, "carries fewer signals than it has received");
    for (const Signal& earlier : std::exchange(task.signals, carried)) {
      if (std::ranges::count(carried, earlier) != 1)
        fail("W2", grant.task, "has lost or changed the signal " + earlier.name);
    }
    for (const BookedSignal& sent : sent_to(grant.task)) {
      if (sent.confirmed_at < book_.earliest(grant) &&
          std::ranges::count(carried, sent.signal.name, &Signal::name) == 0)
        fail("W2", grant.task, "lacks the confirmed signal " + sent.signal.name);
    }
    for (const Signal& signal : carried) check_is_first(grant.task, signal);
  }

  void check_is_first(TaskId task, const Signal& signal) {
    const std::deque<BookedSignal>& all = sent_to(task);
    const auto winner = std::ranges::find(all, signal, &BookedSignal::signal);
    if (winner == all.end()) return fail("W2", task, "has a signal that nobody sent");
    for (const BookedSignal& other : all) {
      if (other.signal.name != signal.name || other.signal == signal) continue;
      count("second signal ignored", other.confirmed_at != SimTime::max());
      if (other.confirmed_at < winner->sent_at)
        fail("W2", task, "has a second signal " + signal.name);
    }
  }

  void check_signal_answers(const client::Event& end) {
    for (const BookedSignal& sent : sent_to(end.task)) {
      if (sent.confirmed_at != SimTime::max() && sent.sent_at > book_.latest(end))
        fail("W2", end.task, "has taken a signal after its end");
      // A parent that was acked takes none either, and may still wait for a redriven child.
      if (sent.conflict_at < book_.earliest(end) && end.from != State::kBlocked)
        fail("W2", end.task, "has refused a signal before its end");
    }
  }

  // ---- W3: waits ----

  void begin_wait(const client::Event& event, Task& task) {
    const auto found = book_.claims.find(event.token);
    const BookedClaim claim = found == book_.claims.end() ? BookedClaim() : found->second;
    if (!claim.suspend) return fail("W3", event.task, "is suspended, which nobody asked for");
    task.wait = *claim.suspend;
    task.suspended_at = book_.earliest(event);
    task.awaited = claim.children;
    task.checkpoints = {task.wait.saved.checkpoint.value_or("")};
    suspended_.insert(event.token);
    count("signal came before its wait", event.to == State::kReady && !task.wait.signal.empty());
  }

  void check_wait_is_over(const client::Event& grant, Task& task) {
    const client::SuspendOptions wait = std::exchange(task.wait, {});
    if (std::ranges::count(task.signals, wait.signal, &Signal::name) > 0)
      return count("wait ended by its signal");
    if (!wait.delay) {
      if (!wait.signal.empty()) fail("W3", grant.task, "wakes without the signal " + wait.signal);
      return;
    }
    const Duration early =
        task.suspended_at + world_.tasks.book.least_of(*wait.delay) - book_.latest(grant);
    if (early > 0s) fail("W3", grant.task, "wakes " + std::to_string(early / 1ms) + " ms early");
    count(wait.signal.empty() ? "sleep ended" : "wait timed out");
  }

  void check_children_ended(TaskId parent, Task& task) {
    for (const TaskId child : std::exchange(task.awaited, {})) {
      if (!is_over(tasks_[child].state))
        fail("W3", parent, "wakes before its child " + to_string(child));
      count("awaited child failed", tasks_[child].state != State::kDone);
    }
  }

  // ---- W4: children ----

  void check_creation(TaskId task, const BookedProduce& produce) {
    const bool is_other = produce.outcome.confirmed() && produce.outcome.task != task;
    if (!created_.insert(produce.options.name).second || is_other)
      fail("W4", task, "is a second task of the produce " + produce.options.name);
  }

  void check_birth(const client::Event& event, Token parent) {
    if (event.to == State::kClaimed && !suspended_.contains(parent))
      fail("W4", event.task, "runs although the claim that made it was not suspended");
    if (event.to == State::kVoid && suspended_.contains(parent))
      fail("W4", event.task, "is void although its parent waits for it");
    count("child of a failed gather dropped", event.to == State::kVoid);
  }

  // Only a confirmed save proves that the claim was still current while it read the results.
  void check_results(const BookedSave& save) {
    for (const auto& [child, result] : save.results) {
      if (!save.confirmed || tasks_[child].state != State::kDone) continue;
      if (result != result_of_child(child))
        fail("W4", child, "gives its parent the result '" + result + "'");
      count("result of a child read");
    }
  }

  // ---- W5: ordering keys and `latest` ----

  void check_series(const client::Event& event, const Task& task, const TaskOptions& options) {
    TaskId& begun = begun_[options.order_key];
    if (event.to == State::kClaimed) {
      if (begun && begun != event.task)
        fail("W5", event.task, "overtakes task " + to_string(begun));
      begun = event.task;
    }
    if (begun == event.task && (is_over(event.to) || event.cause == "ack")) begun = {};
    if (!options.latest) return;
    TaskId& newest = newest_[options.order_key];
    if (task.state == State::kNone) {
      newest = event.task;
      count("latest came after one that had begun", static_cast<bool>(begun));
    }
    if (event.to == State::kClaimed && !task.was_claimed && newest != event.task)
      fail("W5", event.task,
           "begins although task " + to_string(newest) + " should have replaced it");
    if (event.to == State::kCancelled && task.was_claimed)
      fail("W5", event.task, "is replaced after it was claimed");
    count("task replaced", event.cause == "replaced");
  }

  // ---- W6: rates ----

  void leave_out_of_rates(Token token, const std::string& fair_key) {
    const auto is_it = [token](const client::Event* grant) { return grant->token == token; };
    std::erase_if(rated_, is_it);
    if (!fair_key.empty()) std::erase_if(rated_by_key_[fair_key], is_it);
  }

  void check_rate(const Grants& grants, WorkflowsPlan::Rate rate, const std::string& whose) {
    if (rate.count == 0) return;
    const double fastest_clock = 1 + static_cast<double>(world_.plan.clock_error_ppm) / 1e6;
    bool was_reached = false;
    for (std::size_t first = 0; first < grants.size(); first++) {
      for (std::size_t last = first + 1; last < grants.size(); last++) {
        const Duration window = book_.latest(*grants[last]) - book_.earliest(*grants[first]);
        const double allowed = 1 + rate.count * ((window * fastest_clock + 100ms) / rate.period);
        const std::size_t granted = last - first + 1;
        was_reached |= static_cast<double>(granted + 1) > allowed;
        if (static_cast<double>(granted) <= allowed) continue;
        return fail("W6", grants[last]->task,
                    "is grant " + std::to_string(granted) + " of its " + whose + " in " +
                        std::to_string(window / 1ms) + " ms, at a rate of " +
                        std::to_string(rate.count) + " in " + std::to_string(rate.period.count()) +
                        " ms");
      }
    }
    count("rate of a " + whose + " reached", was_reached);
  }

  const WorkflowBook& book_;
  SimWorld& world_;
  std::map<TaskId, Task> tasks_;
  std::set<std::string> created_;
  std::set<Token> suspended_;
  std::map<std::string, TaskId> begun_;  // Both are by ordering key.
  std::map<std::string, TaskId> newest_;
  Grants rated_;
  std::map<std::string, Grants> rated_by_key_;
};

}  // namespace

void check_workflows(const WorkflowBook& book, SimWorld& world) {
  WorkflowJudge(book, world).run();
}

}  // namespace baton::sim
