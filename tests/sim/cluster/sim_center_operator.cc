#include "tests/sim/cluster/sim_center_operator.h"

#include <algorithm>
#include <utility>

#include "tests/support/draw.h"

namespace baton::sim {
namespace {

using client::CenterMember;
using client::CenterRole;
using Listed = Result<client::Centers>;

constexpr Duration kAskLimit = std::chrono::seconds(4);

}  // namespace

SimCenterOperator::SimCenterOperator(SimWorld& world, SimCenters& centers,
                                     std::vector<std::string> managers)
    : SimClient(world, "center-operator", std::move(managers)), centers_(centers) {}

void SimCenterOperator::look_later() {
  loop().call_after(below(random_, 1s), [this] { look(); });
}

void SimCenterOperator::look() {
  if (leaving_ != nullptr) return remove();
  client().admin().list_centers(kAskLimit, [this](const Listed& listed) {
    last_seen_ = listed.ok() ? "" : listed.status().to_string();
    listed.ok() ? act(listed.value()) : look_later();
  });
}

void SimCenterOperator::act(const client::Centers& listed) {
  std::size_t voters = 0;
  bool all_up = true;
  for (const CenterMember& member : listed) {
    voters += member.role == CenterRole::kStandby ? 0 : 1;
    all_up = all_up && member.state == client::CenterState::kUp;
    last_seen_.append(member.name).append(" ").append(to_string(member.role)).append(" ");
    last_seen_.append(to_string(member.state)).append("; ");
  }
  const bool awaits_three = listed.size() == 3 && voters < 3;
  for (const SimDaemon* center : centers_.all()) {
    if (!awaits_three &&
        std::ranges::find(listed, center->host(), &CenterMember::name) == listed.end())
      return add(center->host());
  }
  const bool complete = voters == centers_.size();
  if (complete) centers_.set_complete();
  finished_ = world_.healed && complete && all_up;
  if (finished_) return;
  if (world_.healed) return look_later();

  const CentersPlan& plan = world_.plan.centers;
  const std::size_t chosen = random_.below(listed.size());
  if (random_.below(100) < plan.transfers)
    return transfer(random_.one_in(3) ? "" : listed[chosen].name);
  if (!complete || random_.below(100) >= plan.replacements) return look_later();
  leaving_ = centers_.all()[chosen];
  leaving_->forgive_removal();
  if (listed[chosen].role == CenterRole::kLeader) world_.sometimes.happened("leader removed");
  if (random_.one_in(3)) {
    world_.sometimes.happened("center lost its disk");
    lost_disk_ = leaving_->swap_disk();
  }
  leaving_swaps_ = leaving_->swaps();
  remove();
}

void SimCenterOperator::add(const std::string& name) {
  world_.trace("the operator adds " + name);
  client().admin().add_center(name, center_address(name).to_string(), kAskLimit,
                              [this](const Listed& listed) {
                                if (listed.ok()) world_.sometimes.happened("center added");
                                listed.ok() ? look() : look_later();
                              });
}

void SimCenterOperator::transfer(const std::string& name) {
  world_.trace("the operator transfers the lead to '" + name + "'");
  client().admin().transfer_lead(name, kAskLimit, [this](const Listed& listed) {
    if (listed.ok()) world_.sometimes.happened("lead transferred");
    look_later();
  });
}

void SimCenterOperator::remove() {
  world_.trace("the operator removes " + leaving_->host());
  client().admin().remove_center(leaving_->host(), kAskLimit, [this](const Listed& listed) {
    last_seen_ = "removing " + leaving_->host() + ": " + listed.status().to_string();
    if (listed.ok() || listed.status().code() == ErrorCode::kNotFound) {
      world_.sometimes.happened("center replaced");
      // Otherwise it must find out by itself, and exit.
      if (!lost_disk_ && leaving_->swaps() == leaving_swaps_ && random_.one_in(2))
        leaving_->swap_disk();
      leaving_ = nullptr;
      lost_disk_.reset();
    }
    look_later();
  });
}

void SimCenterOperator::find_lost_disk() {
  if (!lost_disk_ && leaving_ != nullptr && leaving_->swaps() != leaving_swaps_)
    lost_disk_ = leaving_->take_disk_at_removal();
  if (!lost_disk_) return;
  leaving_->swap_disk(std::exchange(lost_disk_, std::nullopt));
  leaving_swaps_ = leaving_->swaps();
}

SimCenterPoller::SimCenterPoller(SimWorld& world, const SimCenters& centers, std::string host,
                                 std::string manager)
    : SimClient(world, std::move(host), {std::move(manager)}), centers_(centers) {}

void SimCenterPoller::on_start() {
  if (world_.healed) return;
  loop().call_after(below(random_, 200ms), [this] { on_start(); });
  client().admin().center_status(kAskLimit, [this, newest = centers_.term()](
                                                const Result<client::CenterInfo>& center) {
    if (!center.ok()) return;
    const Term term(center.value().term);
    if (term > newest) world_.sometimes.happened("read answered by a new leader");
    if (term >= newest) return;
    world_.fail("a deposed leader answers: " + center.value().name + " in term " +
                std::to_string(term.value()) + ", asked in term " + std::to_string(newest.value()));
  });
}

}  // namespace baton::sim
