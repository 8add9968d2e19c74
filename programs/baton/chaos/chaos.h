// Chaos: decides what goes wrong, and remembers the tasks that were hit. All managers of `baton dev`
// share one, since a claim may be ended at any of them. chaos_transport.h carries it out.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/baton.h"
#include "common/base/loop.h"
#include "common/base/random.h"
#include "programs/baton/chaos/chaos_plan.h"

namespace baton::commands {

class Chaos {
 public:
  // A claim that was hit, and is not over yet.
  struct Doomed {
    TaskId task;
    MonoTime ends;
    std::vector<Closure> when_over = {};
  };

  Chaos(Loop& own_loop, ChaosPlan own_plan, std::uint64_t own_seed)
      : loop(own_loop), plan(std::move(own_plan)), seed(own_seed), random_(own_seed) {}

  Duration draw_delay();
  bool draws_cut();
  void count_cut();
  // Returns the time before which a connection that begins now must not be cut.
  [[nodiscard]] MonoTime spare_until() const;

  // Hears of each delivery, and decides whether it is hit.
  void on_delivery(SessionId session, const std::string& queue, TaskId task, Token token);
  // Returns null for any other claim.
  [[nodiscard]] Doomed* doomed(Token token);
  // Returns a seq that no client reaches, or nothing if the session has had too many.
  std::optional<std::uint64_t> next_seq(SessionId session);
  void let_go(Token token);
  [[nodiscard]] bool was_hit(TaskId task, Token token) const;
  void note_late_ack(TaskId task, ErrorCode code);

  // Lets go of all claims, and does no more harm.
  void calm();
  // Prints what was done, and what has become of each task that was hit. `admin` must last until then.
  void report(client::Admin& admin, Closure done);

  Loop& loop;
  const ChaosPlan plan;
  const std::uint64_t seed;

 private:
  struct Hit {
    Token token;
    std::string queue;  // The ledger forgets these two when the task is done.
    int deliveries = 1;
    std::optional<ErrorCode> late_ack = {};
  };

  void report_after(TaskId last, client::Admin& admin, Closure done);

  Random random_;
  bool is_calm_ = false;
  std::map<TaskId, Hit> hits_;
  std::map<SessionId, std::size_t> seqs_of_;
  std::map<Token, Doomed> doomed_;
  std::uint64_t delays_ = 0;
  std::uint64_t cuts_ = 0;
  MonoTime last_cut_{};
};

}  // namespace baton::commands
