#include "tests/sim/workflows/inbox_checkers.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

namespace baton::sim {
namespace {

using Pieces = std::vector<std::string>;

// ---- W7: pieces ----

std::string fault_of_pieces(const InboxReading& reading, const BookedInbox& inbox) {
  const std::string journal = reading.journal();
  if (!std::ranges::equal(reading.pieces, reading.info.piece_bytes, {}, std::ranges::size))
    return "has pieces of other sizes than it says";
  std::size_t end = 0;
  for (const std::string& piece : reading.pieces)
    end += end > journal.size() / 2 ? 0 : piece.size();
  if (reading.middle != journal.substr(journal.size() / 2, end - journal.size() / 2))
    return "gives other bytes from the middle of a piece";
  bool was_saved = journal.empty();
  for (const auto& [token, claim] : inbox.claims) {
    for (const BookedPieces& save : claim.saves) {
      was_saved |= save.pieces == reading.pieces;
      if (save.confirmed_at < reading.began &&
          !journal.starts_with(InboxReading{.pieces = save.pieces}.journal()))
        return "has lost a confirmed save of token " + std::to_string(token.value());
    }
  }
  return was_saved ? "" : "has pieces that nobody saved";
}

// ---- W8: messages ----

std::string fault_of_messages(const InboxReading& reading, const BookedInbox& inbox) {
  std::vector<std::string> names = reading.received();
  for (const Arrival& unread : reading.info.messages) names.push_back(unread.name);
  std::size_t known = 0;
  for (const BookedMessage& sent : inbox.messages) {
    const std::string& name = sent.message.name;
    const auto times = std::ranges::count(names, name);
    known += static_cast<std::size_t>(times);
    if (times > 1) return "has the message " + name + " twice";
    if (times == 0 && sent.confirmed_at < reading.began) return "has lost the message " + name;
    if (sent.refused && (times > 0 || sent.confirmed_at != SimTime::max()))
      return "has both taken and refused the message " + name;
    for (const BookedMessage& earlier : inbox.messages) {
      if (earlier.confirmed_at < sent.sent_at &&
          std::ranges::find(names, name) < std::ranges::find(names, earlier.message.name))
        return "has the message " + name + " before " + earlier.message.name;
    }
  }
  return known == names.size() ? "" : "has a message that nobody sent";
}

class InboxJudge {
 public:
  InboxJudge(const WorkflowBook& book, SimWorld& world) : book_(book), world_(world) {}

  void run() {
    for (const auto& [task, inbox] : book_.inboxes.tasks) check_readings(task, inbox);
    if (!book_.has_whole_feed) return;
    for (const client::Event& event : book_.feed) {
      if (book_.inboxes.tasks.contains(event.task)) read(event);
    }
    for (const auto& [task, inbox] : book_.inboxes.tasks) {
      if (inbox.at_end) check_end(task, *inbox.at_end);
    }
  }

 private:
  using State = client::TaskState;

  struct Task {
    State state = State::kNone;
    std::uint64_t news = 0;
    std::optional<std::uint64_t> waits_beyond;  // the news of its suspend, until it is ready again
  };

  void fail(const std::string& checker, TaskId task, const std::string& what) {
    if (!what.empty()) world_.fail(checker + " task " + to_string(task) + " " + what);
  }
  void count(const std::string& what, bool happened = true) {
    if (happened) world_.sometimes.happened(what);
  }

  // Tokens order the claims, and a claim reads before it saves.
  void check_readings(TaskId task, const BookedInbox& inbox) {
    std::set<Pieces> allowed{Pieces()};
    const auto check = [&](const InboxReading& reading) {
      fail("W7", task, fault_of_pieces(reading, inbox));
      if (!allowed.contains(reading.pieces))
        fail("W7", task, "has other pieces than its earlier claims have left");
      count("pieces read after an unconfirmed save", allowed.size() > 1);
      allowed = {reading.pieces};
      fail("W8", task, fault_of_messages(reading, inbox));
    };
    for (const auto& [token, claim] : inbox.claims) {
      if (!claim.reading) continue;
      check(*claim.reading);
      if (inbox.cancel_confirmed_at < claim.reading->began && !claim.reading->info.cancel_requested)
        fail("W9", task, "has lost a request to cancel");
      for (const BookedPieces& save : claim.saves) {
        if (save.confirmed_at != SimTime::max()) allowed.clear();
        allowed.insert(save.pieces);
      }
    }
    if (inbox.at_end) check(*inbox.at_end);
  }

  void check_end(TaskId task, const InboxReading& reading) {
    const std::vector<Arrival>& unread = reading.info.messages;
    if (tasks_[task].state == State::kDone && std::ranges::contains(unread, true, &Arrival::starts))
      fail("W8", task, "is done without having read a message that would have started it");
    if (reading.info.news != tasks_[task].news)
      fail("W9", task, "counts other news than the feed has");
    count("unread message listed", !unread.empty());
  }

  // ---- W9: waking ----

  void read(const client::Event& event) {
    Task& task = tasks_[event.task];
    if (event.cause == "signal" || event.cause == "message" || event.cause == "cancel_requested")
      task.news++;
    if (event.cause == "suspended") begin_wait(event, task);
    if (event.to != State::kNone) task.state = event.to;
    if (task.state == State::kReady) task.waits_beyond.reset();
    count("news ended a wait", event.cause == "signalled");
    count("workflow cleaned up", event.cause == "cleaned_up");
    const bool sleeps = task.state == State::kDelayed || task.state == State::kBlocked;
    if (sleeps && task.waits_beyond && task.news > *task.waits_beyond && !is_woken_by(event))
      fail("W9", event.task, "goes on waiting although it has news");
  }

  // REQUIRES: the event is in the feed.
  [[nodiscard]] bool is_woken_by(const client::Event& news) const {
    const client::Event* next = &news + 1;
    return next != book_.feed.data() + book_.feed.size() && next->task == news.task &&
           next->cursor.index == news.cursor.index && next->cause == "signalled";
  }

  void begin_wait(const client::Event& event, Task& task) {
    const std::map<Token, InboxClaim>& claims = book_.inboxes.tasks.at(event.task).claims;
    const auto claim = claims.find(event.token);
    task.waits_beyond = claim == claims.end() ? std::nullopt : claim->second.news;
    if (!task.waits_beyond) return fail("W9", event.task, "is suspended, which nobody asked for");
    count(claim->second.acks ? "ack turned down for a message" : "news came before their wait",
          task.news > *task.waits_beyond);
  }

  const WorkflowBook& book_;
  SimWorld& world_;
  std::map<TaskId, Task> tasks_;
};

}  // namespace

void check_inboxes(const WorkflowBook& book, SimWorld& world) { InboxJudge(book, world).run(); }

std::string fault_of(const InboxReading& reading, const BookedInbox& inbox) {
  const std::string fault = fault_of_pieces(reading, inbox);
  return fault.empty() ? fault_of_messages(reading, inbox) : fault;
}

}  // namespace baton::sim
