#include "tests/sim/workflows/sim_inbox_worker.h"

#include <algorithm>

#include "tests/sim/cluster/sim_notes.h"

namespace baton::sim {

void SimInboxWorker::on_start() {
  client::ClientOptions options;
  order_managers(doors_);
  options.managers = doors_;
  options.seed = random_.next() | 1;
  bearer_ = client::open_bearer_claims({loop(), transport(), logger()}, std::move(options)).value();
  take();
}

void SimInboxWorker::on_gone() {
  SimWorkflowClient::on_gone();
  bearer_.reset();
}

void SimInboxWorker::take() {
  const auto try_again = [this] { loop().call_after(200ms, [this] { take(); }); };
  if (!book_.has_queues) return try_again();
  const client::ClaimWish wish{.consumer = host(),
                               .queues = {kInboxQueue},
                               .lease = std::chrono::duration_cast<Millis>(world_.plan.lease),
                               .wait = 20s,
                               .reads_pieces = true};
  bearer_->take(wish, [=, this](const client::BearerClaims::Taken& taken) {
    taken.ok() && !taken.value().empty() ? begin(taken.value().front()) : try_again();
  });
}

void SimInboxWorker::begin(const client::Delivery& delivery) {
  claim_ = {delivery.task, delivery.token};
  wanted_ = std::stoul(delivery.payload);
  const auto [booked, is_new] = book_.inboxes.tasks[claim_.task].claims.try_emplace(claim_.token);
  if (!is_new) return world_.fail("a token is delivered twice", claim_.task);
  booked_ = &booked->second;
  read_workflow(client().admin(), claim_.task, claim_.token, world_.scheduler.now(),
                [this, granted = delivery.checkpoint_pieces](Result<InboxReading> read) {
                  if (read.status().code() == ErrorCode::kDataLoss)
                    return doubt_loss(read.status());
                  if (!read.ok()) return release();
                  booked_->reading = known_ = std::move(read).value();
                  if (known_.pieces.size() != granted)
                    world_.fail("W7 task " + to_string(claim_.task) +
                                " has another number of pieces than its grant says");
                  go_on_later();
                });
}

// A later claim may have dropped the piece since the center named it.
void SimInboxWorker::doubt_loss(const Status& loss) {
  client().admin().task_workflow(
      claim_.task, claim_.token, kRequestLimit, [=, this](const Result<WorkflowInfo>& current) {
        if (!current.ok()) return release();
        world_.fail("W7 task " + to_string(claim_.task) + " has lost a piece: " + loss.to_string());
      });
}

void SimInboxWorker::go_on_later() {
  const bool is_slow = !world_.healed && random_.one_in(8);
  loop().call_after(up_to(random_, is_slow ? 1s : 20ms), [this] { go_on(); });
}

void SimInboxWorker::go_on() {
  if (!world_.healed && !world_.plan.well_behaved && random_.one_in(25)) {
    const client::NackOptions how{.delay = millis_up_to(1s), .dead = random_.one_in(3)};
    return bearer_->nack(claim_, "not today", how, then_take());
  }
  if (known_.info.cancel_requested) {
    if (!std::ranges::contains(known_.steps(), "cancel"))
      return save(add_step("cancel", {.cancel_children = true}));
    return bearer_->nack({claim_.task, claim_.token, WorkflowOptions{.cancelled = true}},
                         "cleaned up", {}, then_take());
  }
  if (random_.one_in(4)) return save(add_step("work"));
  std::vector<Arrival>& unread = known_.info.messages;
  const bool wants_more =
      known_.received().size() < wanted_ || std::ranges::contains(unread, true, &Arrival::starts);
  if (!wants_more) return ack();
  if (unread.empty()) return suspend(random_.one_in(2) ? add_step("work") : Save{claim_, {}});
  const Arrival message = unread.front();
  unread.erase(unread.begin());
  if ("m" + message.value != message.name)
    world_.fail("W8 task " + to_string(claim_.task) + " gets another value for " + message.name);
  const Save receipt = add_step(message.name, {.received = {message.number}});
  const bool waits = unread.empty() && known_.received().size() < wanted_;
  waits&& random_.one_in(2) ? suspend(receipt) : save(receipt);
}

void SimInboxWorker::read_news() {
  client().admin().task_workflow(claim_.task, claim_.token, kRequestLimit,
                                 [this](const Result<WorkflowInfo>& info) {
                                   if (!info.ok()) return release();
                                   known_.info = info.value();
                                   go_on_later();
                                 });
}

SimInboxWorker::Save SimInboxWorker::add_step(const std::string& step, WorkflowOptions options) {
  std::vector<std::string>& pieces = known_.pieces;
  const bool merges = pieces.size() > 5 || random_.one_in(4);
  const std::size_t keep = merges ? random_.below(pieces.size() + 1) : pieces.size();
  std::string piece;
  for (; pieces.size() > keep; pieces.pop_back()) piece.insert(0, pieces.back());
  if (keep > 0 && !piece.empty()) world_.sometimes.happened("pieces merged");
  // The padding fills stretches, so that pieces meet the garbage collector.
  piece += step + " by " + std::to_string(claim_.token.value()) +
           std::string(random_.below(500), '.') + "\n";
  pieces.push_back(piece);
  booked_->saves.push_back({pieces});
  options.keep = static_cast<std::uint32_t>(keep);
  Save made{{claim_.task, claim_.token, std::move(options)},
            {.checkpoint = piece, .step = true, .number = booked_->saves.size()}};
  if (booked_->saves.size() == 1) first_save_ = made;
  return made;
}

void SimInboxWorker::save(const Save& sent) {
  bearer_->save(sent.claim, sent.progress, [=, this](const client::OperationResult& answer) {
    if (answer.status.code() == ErrorCode::kConflict)
      return world_.fail("W7 task " + to_string(claim_.task) + " refuses a save that fits");
    const check::Outcome outcome = outcome_of(answer);
    if (outcome == check::Outcome::kUnknown && random_.one_in(2)) return save(sent);
    if (outcome != check::Outcome::kOk) return release();
    booked_->saves.back().confirmed_at = world_.scheduler.now();
    if (booked_->saves.size() > 1 && random_.one_in(3)) {
      // Over HTTP, a request that its sender has given up can arrive this late.
      bearer_->save(first_save_.claim, first_save_.progress, [](const auto&) {});
      world_.sometimes.happened("older piece came late");
    }
    answer.news > known_.info.news ? read_news() : go_on_later();
  });
}

void SimInboxWorker::suspend(Save sent) {
  if (!sent.claim.workflow) sent.claim.workflow.emplace();
  booked_->news = sent.claim.workflow->news = known_.info.news;
  client::SuspendOptions options{.saved = sent.progress};
  // No run lasts for a day, so only news can end such a wait.
  if (random_.one_in(2)) options.delay = random_.one_in(2) ? 24h : millis_up_to(2s);
  bearer_->suspend(sent.claim, options, [=, this](const client::OperationResult& answer) {
    if (sent.progress.checkpoint && outcome_of(answer) == check::Outcome::kOk)
      booked_->saves.back().confirmed_at = world_.scheduler.now();
    take();
  });
}

void SimInboxWorker::ack() {
  booked_->news = known_.info.news;
  booked_->acks = true;
  bearer_->ack({claim_.task, claim_.token, WorkflowOptions{.news = booked_->news}}, "", {},
               then_take());
}

void SimInboxWorker::release() { bearer_->postpone(claim_, 200ms, then_take()); }

client::OperationCallback SimInboxWorker::then_take() {
  return [this](const client::OperationResult&) { take(); };
}

}  // namespace baton::sim
