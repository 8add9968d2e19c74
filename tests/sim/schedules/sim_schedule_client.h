// SimScheduleClient: changes schedules, and writes what becomes of them into a ScheduleBook.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/sim/cluster/sim_centers.h"
#include "tests/sim/cluster/sim_client.h"
#include "tests/sim/schedules/schedule_book.h"

namespace baton::sim {

class SimScheduleClient : public SimClient {
 public:
  SimScheduleClient(SimWorld& world, std::vector<SimDaemon*> daemons,
                    std::vector<std::string> managers)
      : SimClient(world, "schedule-operator", std::move(managers)), daemons_(std::move(daemons)) {}
  ~SimScheduleClient() override { shut_down(); }

  using SimClient::client;
  [[nodiscard]] const ScheduleBook& book() const { return book_; }
  [[nodiscard]] WallTime true_time() const { return SimClock().wall(world_.scheduler.now()); }
  // Repeats the request until it is confirmed.
  void change(client::ScheduleAction action, const Schedule& schedule,
              const std::function<void(bool changed)>& done);
  // Sets the wall clock of every daemon to the true time plus `error`.
  void set_clocks(Millis error);
  // Call it after every event.
  void look_after();

 protected:
  void on_start() override;

 private:
  void on_gone() final { reader_.reset(); }
  void on_event(const client::Event& event);
  void note_state(const center::Ledger& ledger, const std::string& name);

  const std::vector<SimDaemon*> daemons_;
  ScheduleBook book_;
  std::unique_ptr<client::EventReader> reader_;
  std::uint64_t index_ = 0;  // of the newest entry that a center has applied
  std::map<std::string, std::pair<std::uint64_t, std::uint64_t>> places_;  // versions and positions
  // The extremes of the errors of all wall clocks so far.
  std::int64_t least_error_ms_ = 0;
  std::int64_t most_error_ms_ = 0;
};

}  // namespace baton::sim
