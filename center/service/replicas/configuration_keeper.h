// ConfigurationKeeper: what a leader does about the centers. It makes the changes that configuration_plan.h calls
// for, carries out those that an operator asks for, one at a time, and says how the centers are.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "center/service/centers.h"
#include "center/service/replicas/configuration_plan.h"
#include "center/service/replicas/fellows.h"

namespace baton::center {

class ConfigurationKeeper final : public Centers {
 public:
  // The referenced objects must outlive this one.
  ConfigurationKeeper(const NodeContext& context, CenterDirectory& directory, Fellows& fellows,
                      RaftGroup& group, std::function<bool()> prepare_for_newcomer,
                      std::function<void(const Status&)> on_failed)
      : context_(context),
        directory_(directory),
        fellows_(fellows),
        group_(group),
        prepare_for_newcomer_(std::move(prepare_for_newcomer)),
        on_failed_(std::move(on_failed)) {}

  // Call these when the ledger of a leader begins and ends serving, and at each review of the fellows.
  void start(Generation generation);
  void stop();
  void step();

  // Hands the lead over, if it can. Calls `done` once another center leads, or after a while.
  void leave(Closure done);
  // REQUIRES: this center leads.
  [[nodiscard]] std::size_t tolerates() const;

  void introduce(v1::HelloOk& hello) const override;
  void describe(v1::CenterInfo& info) const override;
  // A center that does not lead knows only its own state, and lists the others as down.
  void list(v1::CenterPage& page) const override;
  void change(const v1::CenterChange& change, MonoTime deadline,
              std::function<void(const Status&)> done) override;

 private:
  struct Request {
    v1::CenterChange change;
    MonoTime deadline;
    std::function<void(const Status&)> done;
    bool begun = false;
    Lsn barrier{};  // appended once a removal is committed
  };
  // Nothing means that the request has to wait.
  using Outcome = std::optional<Status>;

  [[nodiscard]] bool may_change() const;
  [[nodiscard]] ConfigurationFacts facts() const;
  [[nodiscard]] MemberState state_of(const Member& member) const;
  [[nodiscard]] std::string address_of(const ConfigurationFacts& facts, const Member& member) const;
  [[nodiscard]] LeadFacts lead_facts() const;
  void transfer_if_due(bool is_stopping, bool is_unreached);
  bool review_own_port();
  [[nodiscard]] bool has_left() const;
  Outcome pursue(Request& request);
  Outcome add(const v1::CenterChange& change);
  Outcome remove(Request& request);
  Outcome transfer(const v1::CenterChange& change);
  Outcome hand_over(MemberId next);
  Outcome hand_over_if_well(MemberId next);
  [[nodiscard]] v1::Health health_of(const Member& member) const;
  [[nodiscard]] bool is_cut_off(const Member& member) const;
  void describe_progress(const Member& member, v1::CenterMember& row) const;
  [[nodiscard]] Outcome refuse_for_health(Status why) const;
  Outcome propose(const Result<Configuration>& configuration);

  const NodeContext& context_;
  CenterDirectory& directory_;
  Fellows& fellows_;
  RaftGroup& group_;
  const std::function<bool()> prepare_for_newcomer_;
  const std::function<void(const Status&)> on_failed_;
  const WallTime up_since_ = context_.loop.wall_now();
  std::optional<MonoTime> serving_since_;
  Generation generation_;
  std::deque<Request> requests_;
  std::map<MemberId, MonoTime> heard_at_;  // When each last answered, or this center last followed.
  Closure left_;
  MonoTime leave_by_{};
  Duration unreached_pause_{};
  MonoTime unreached_again_{};
  bool told_unreached_ = false;
};

}  // namespace baton::center
