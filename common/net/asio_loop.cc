#include "common/net/asio_loop.h"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <deque>
#include <fstream>
#include <map>
#include <mutex>
#include <random>
#include <thread>
#include <unordered_map>
#include <utility>

#include <boost/asio/basic_waitable_timer.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <pthread.h>
#include <time.h>

#include "common/base/check.h"
#include "common/net/asio_turn_queue.h"

namespace asio = boost::asio;

namespace baton {
namespace {

// Sockets and timers handled per turn, so that steady input cannot hold back the answers.
constexpr int kEventsPerTurn = 64;

MonoTime boot_time() {
  timespec now{};
  BATON_CHECK(::clock_gettime(CLOCK_BOOTTIME, &now) == 0);
  return MonoTime(std::chrono::seconds(now.tv_sec) + std::chrono::nanoseconds(now.tv_nsec));
}

// Adapts CLOCK_BOOTTIME to Asio's clock requirements.
struct BootClock {
  using duration = Duration;
  using rep = duration::rep;
  using period = duration::period;
  using time_point = MonoTime;
  static time_point now() { return boot_time(); }
};

struct BootWaitTraits {
  static Duration to_wait_duration(const Duration& duration) { return duration; }
  static Duration to_wait_duration(const MonoTime& time) { return time - boot_time(); }
};

using BootTimer = asio::basic_waitable_timer<BootClock, asio::wait_traits<BootClock>,
                                             asio::io_context::executor_type>;

}  // namespace

// All timers of a loop share one Asio timer, armed for the earliest of them.
class AsioLoop::Impl {
 public:
  // Destroying the loop destroys pending closures, whose captures may call the loop again. This
  // flag is the first member so that it outlives them.
  bool closing = false;
  asio::io_context context{1};
  asio::executor_work_guard<asio::io_context::executor_type> work = asio::make_work_guard(context);
  // Declared after the context, because closures may own sockets.
  TurnQueue closures{[this] {
    if (!context.get_executor().running_in_this_thread()) asio::post(context, [] {});
  }};
  std::atomic<bool> stopped = false;
  bool unread_input = false;

  Impl() = default;
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;
  ~Impl() { closing = true; }

  void restart() {
    context.restart();
    stopped = false;
  }

  void run_turn(const Loop& clock) {
    int events = 0;
    while (events < kEventsPerTurn && context.poll_one() > 0) ++events;
    if (events == kEventsPerTurn) unread_input = true;
    closures.run_turn(clock, stopped);
    unread_input = false;
  }

  TimerId add_timer(MonoTime at, Duration slack, Closure closure) {
    if (closing) return 0;
    const TimerId id = ++last_timer_;
    times_.emplace(id, at + slack);
    timers_.emplace(Key{at + slack, id}, Timer{at, std::move(closure)});
    arm();
    return id;
  }

  void remove_timer(TimerId id) {
    if (closing) return;
    const auto found = times_.find(id);
    if (found == times_.end()) return;
    timers_.erase(Key{found->second, id});
    times_.erase(found);
    // A spurious wake-up is cheaper than re-arming the Asio timer on every cancel.
  }

 private:
  // The deadline includes the slack. Timers with the same deadline run in creation order.
  using Key = std::pair<MonoTime, TimerId>;
  struct Timer {
    MonoTime not_before;
    Closure closure;
  };

  void arm() {
    if (timers_.empty()) return;
    const MonoTime earliest = timers_.begin()->first.first;
    if (armed_ && armed_for_ <= earliest) return;
    armed_ = true;
    armed_for_ = earliest;
    timer_.expires_at(earliest);  // cancels the previous wait
    timer_.async_wait([this](const boost::system::error_code& error) {
      if (error) return;  // replaced by an earlier one
      run_due();
      // Only now, or a closure that adds a timer would arm for one that is about to run anyway.
      armed_ = false;
      arm();
    });
  }

  // Timers created during this call wait for the next turn even if they are already due, so a
  // closure that keeps re-arming itself cannot starve the sockets.
  void run_due() {
    const MonoTime now = boot_time();
    const TimerId last = last_timer_;
    while (!timers_.empty()) {
      const auto first = timers_.begin();
      if (first->second.not_before > now || first->first.second > last) return;
      Closure closure = std::move(first->second.closure);
      times_.erase(first->first.second);
      timers_.erase(first);
      closure();
    }
  }

  BootTimer timer_{context};
  bool armed_ = false;
  MonoTime armed_for_{};
  TimerId last_timer_ = 0;
  std::map<Key, Timer> timers_;
  std::unordered_map<TimerId, MonoTime> times_;
};

AsioLoop::AsioLoop() : impl_(std::make_unique<Impl>()) {}
AsioLoop::~AsioLoop() = default;

MonoTime AsioLoop::now() const { return boot_time(); }

WallTime AsioLoop::wall_now() const {
  timespec now{};
  BATON_CHECK(::clock_gettime(CLOCK_REALTIME, &now) == 0);
  return WallTime{std::int64_t{now.tv_sec} * 1000 + now.tv_nsec / 1'000'000};
}

void AsioLoop::post(Closure closure) {
  if (!impl_->closing) impl_->closures.post(std::move(closure));
}

void AsioLoop::post_send(Closure closure) {
  if (!impl_->closing) impl_->closures.post_send(std::move(closure));
}

void AsioLoop::post_last(Closure closure) {
  if (!impl_->closing) impl_->closures.post_last(std::move(closure));
}

void AsioLoop::note_unread_input() { impl_->unread_input = true; }
bool AsioLoop::has_unread_input() const { return impl_->unread_input; }

Loop::TimerId AsioLoop::call_at(MonoTime at, Closure closure) {
  return impl_->add_timer(at, Duration(0), std::move(closure));
}
Loop::TimerId AsioLoop::call_with_slack(MonoTime at, Closure closure) {
  return impl_->add_timer(at, kTimerSlack, std::move(closure));
}
void AsioLoop::cancel(TimerId timer) { impl_->remove_timer(timer); }

void AsioLoop::run() noexcept {
  impl_->restart();
  while (!impl_->context.stopped()) {
    if (impl_->closures.try_sleep()) impl_->context.run_one();
    impl_->run_turn(*this);
  }
}

void AsioLoop::stop() {
  impl_->stopped = true;
  impl_->context.stop();
}

bool AsioLoop::run_until(const std::function<bool()>& ready, Duration timeout) {
  const MonoTime deadline = boot_time() + timeout;
  impl_->restart();
  while (!ready()) {
    const MonoTime now = boot_time();
    if (now >= deadline) return false;
    if (impl_->closures.try_sleep()) {
      impl_->context.run_one_for(std::min<Duration>(deadline - now, std::chrono::milliseconds(20)));
    }
    impl_->run_turn(*this);
  }
  return true;
}

asio::io_context& AsioLoop::context() { return impl_->context; }

class AsioWorker::Impl {
 public:
  Impl(AsioLoop& loop, const std::string& name) : loop_(loop), thread_([this] { work(); }) {
    ::pthread_setname_np(thread_.native_handle(), name.substr(0, 15).c_str());
  }

  ~Impl() {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
    }
    wake_.notify_one();
    thread_.join();
  }

  void add(Closure job, Closure done) {
    {
      const std::lock_guard lock(mutex_);
      jobs_.emplace_back(std::move(job), std::move(done));
    }
    wake_.notify_one();
  }

 private:
  void work() noexcept {
    std::unique_lock lock(mutex_);
    while (true) {
      wake_.wait(lock, [this] { return stopping_ || !jobs_.empty(); });
      if (jobs_.empty()) return;
      auto [job, done] = std::move(jobs_.front());
      jobs_.pop_front();
      lock.unlock();
      job();
      lock.lock();
      if (!stopping_) loop_.post(std::move(done));
    }
  }

  AsioLoop& loop_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::pair<Closure, Closure>> jobs_;  // guarded by mutex_
  bool stopping_ = false;                         // guarded by mutex_
  std::thread thread_;                            // last: it uses all of the above
};

AsioWorker::AsioWorker(AsioLoop& loop, const std::string& name)
    : impl_(std::make_unique<Impl>(loop, name)) {}
AsioWorker::~AsioWorker() = default;
void AsioWorker::run(Closure job, Closure done) { impl_->add(std::move(job), std::move(done)); }

std::uint64_t system_seed() {
  std::random_device source;
  return (std::uint64_t{source()} << 32) | source();
}

Uuid system_boot() {
  std::ifstream file("/proc/sys/kernel/random/boot_id");
  std::string text;
  file >> text;
  std::erase(text, '-');
  const Result<Uuid> boot = parse_uuid(text);
  return boot.ok() ? boot.value() : Uuid();
}

}  // namespace baton
