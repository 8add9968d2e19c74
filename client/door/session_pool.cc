#include "client/door/session_pool.h"

#include <algorithm>
#include <utility>

#include "client/consumer/session.h"

namespace baton::client {
namespace {

constexpr std::size_t kSpareLanesMax = 64;
constexpr Duration kLanesSweptAfter = std::chrono::seconds(1);

bool is_at_rest(const SessionPool::Lane* lane) {
  return !lane->refused && lane->session->held() == 0 && lane->session->has_ended_wait();
}

}  // namespace

SessionPool::SessionPool(const EmbeddedContext& context, const Address& manager, std::uint64_t seed)
    : env_(std::make_unique<Environment>(
          Environment{.loop = context.loop,
                      .transport = context.transport,
                      .logger = context.logger,
                      .managers = {manager},
                      .name = {},
                      .connect_timeout = ClientOptions().connect_timeout,
                      .answer_timeout = ClientOptions().answer_timeout,
                      .random = Random(seed),
                      .metrics = {}})),
      sweeps_(context.loop, [this] { sweep(); }) {}

SessionPool::~SessionPool() {
  for (const Lane& lane : lanes_) lane.session->shutdown();
}

Loop& SessionPool::loop() const { return env_->loop; }

SessionPool::Lane& SessionPool::borrow(Borrower& borrower, const std::vector<std::string>& queues) {
  const auto rested = std::find_if(returned_.rbegin(), returned_.rend(), is_at_rest);
  Lane& lane = rested == returned_.rend() ? lanes_.emplace_back() : **rested;
  lane.session ? void(returned_.erase(std::next(rested).base())) : open(lane, queues);
  lane.borrower = &borrower;
  return lane;
}

void SessionPool::give_back(Lane& lane) {
  lane.borrower = nullptr;
  lane.session->end_wait();
  returned_.push_back(&lane);
  sweeps_.by(loop().now() + kLanesSweptAfter);
}

void SessionPool::open(Lane& lane, const std::vector<std::string>& queues) {
  SessionEvents events;
  events.on_delivery = [&lane](Delivery&& task, MonoTime now) {
    if (lane.borrower != nullptr) return lane.borrower->on_delivery(lane, std::move(task), now);
    lane.session->submit(
        {{.kind = OperationKind::kRelease, .task = task.task, .token = task.token}});
  };
  events.on_lost = [](Token, std::optional<LostCause>) {};
  events.on_uncertain = events.on_answered = [](Token) {};
  events.on_change = [&lane] {
    if (lane.borrower != nullptr) lane.borrower->on_change(lane);
  };
  events.on_refused = [this, &lane](const Status& why) {
    lane.refused = true;
    sweeps_.soon();
    if (lane.borrower == nullptr) return;
    lane.borrower->on_refused(lane, why);
    give_back(lane);
  };
  // The door's caller cannot be told to stop, so an ack is tried for as long as it takes.
  const SessionOptions options{.queues = queues,
                               .lease = kLease,
                               .task = {},
                               .cut_off = CutOff::kFinish,
                               .keeps_order = true,
                               .of_door = true};
  lane.session = std::make_shared<Session>(*env_, options, std::move(events));
  lane.session->start();
}

void SessionPool::sweep() {
  std::size_t spare = 0;
  std::erase_if(returned_, [&spare](Lane* lane) {
    if (!lane->refused && (!is_at_rest(lane) || ++spare <= kSpareLanesMax)) return false;
    std::exchange(lane->session, nullptr)->shutdown();
    return true;
  });
  lanes_.remove_if([](const Lane& lane) { return !lane.session; });
  if (returned_.size() > kSpareLanesMax) sweeps_.by(loop().now() + kLanesSweptAfter);
}

}  // namespace baton::client
