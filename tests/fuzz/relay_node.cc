#include "tests/fuzz/relay_node.h"

#include <utility>
#include <variant>

#include "tests/fuzz/fuzz_input.h"

namespace baton::fuzz {

RelayNode::RelayNode(sim::SimScheduler& scheduler, sim::TinyCenter& center, const std::string& name,
                     RelayEvents events)
    : center_(center), manager_(scheduler, center, name), events_(std::move(events)) {}

bool RelayNode::start(std::string& wrong) {
  if (up()) return true;
  if (!manager_.start(wrong)) return false;
  relay_ = manager::SessionRelay();
  granted_.clear();
  relay_.channel_up();
  return true;
}

void RelayNode::kill() {
  manager_.kill();
  relay_ = manager::SessionRelay();
  granted_.clear();
}

void RelayNode::cut_power() {
  manager_.cut_power();
  relay_ = manager::SessionRelay();
  granted_.clear();
}

bool RelayNode::bury_if_dead() {
  if (!manager_.bury_if_dead()) return false;
  relay_ = manager::SessionRelay();
  granted_.clear();
  return true;
}

void RelayNode::channel_down() {
  if (!relay_.is_up()) return;
  granted_.clear();  // lost on their way
  relay_.channel_down();
}

void RelayNode::channel_up() {
  if (relay_.is_up() || !up()) return;
  relay_.channel_up();
  resync();
}

void RelayNode::granted(const Grant& grant) {
  if (up() && relay_.is_up()) granted_.push_back(grant);
}

void RelayNode::pump() {
  bool more = true;
  while (more && up()) {
    more = false;
    if (const auto grants = std::exchange(granted_, {}); !grants.empty()) {
      relay_.granted(grants);
      more = true;
    }
    for (manager::RelayEffect& effect : relay_.take_effects()) {
      more = true;
      if (const auto* deliver = std::get_if<manager::Deliver>(&effect)) {
        events_.deliver(*deliver);
      } else if (!std::holds_alternative<manager::Forgotten>(effect)) {
        events_.tell(effect);
      }
    }
    more = send_some() || more;
  }
}

void RelayNode::resync() {
  std::vector<manager::ResyncResult> results;
  for (const manager::ResyncItem& item : relay_.resync_items()) {
    const center::SessionView view = center_.ledger().resync(
        item.session, item.conn_epoch, manager_.incarnation(), item.last_number);
    results.push_back({item.session, view.status, view.conn_epoch, view.grants, view.claims});
  }
  if (!results.empty()) relay_.resynced(std::move(results));
}

// Each frame is an entry of its own here, with all commands that wait.
bool RelayNode::send_some() {
  const std::vector<manager::CommandId> ids = relay_.take_unsent();
  if (ids.empty()) return false;
  center::Batch batch{manager_.incarnation(), {}};
  for (const manager::CommandId id : ids) {
    std::visit([&](const auto& command) { batch.commands.emplace_back(command); },
               relay_.command(id));
  }
  const center::Effects effects = center_.apply({std::move(batch)});
  events_.applied(effects);
  FUZZ_CHECK(effects.batches.size() == 1, "not one answer for the batch");
  if (!effects.batches[0].status.ok()) {
    kill();  // declared offline, or another life has registered: it starts anew
    return false;
  }
  FUZZ_CHECK(effects.batches[0].outcomes.size() == ids.size(), "not one outcome for each command");
  for (std::size_t i = 0; i < ids.size(); ++i) answer(ids[i], effects.batches[0].outcomes[i]);
  return true;
}

void RelayNode::answer(manager::CommandId id, const center::Outcome& outcome) {
  if (const auto* attach = std::get_if<AttachOutcome>(&outcome)) {
    return relay_.attach_answered(id, *attach);
  }
  if (const auto* operations = std::get_if<OperationsOutcome>(&outcome)) {
    return relay_.operations_answered(id, operations->outcomes);
  }
  if (const auto* heartbeat = std::get_if<HeartbeatOutcome>(&outcome)) {
    return relay_.heartbeat_answered(id, *heartbeat);
  }
  relay_.answered(id, std::get<center::SimpleOutcome>(outcome).status);
}

}  // namespace baton::fuzz
