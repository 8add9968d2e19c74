#include "bench/load/driver.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <ctime>
#include <deque>
#include <memory>
#include <optional>
#include <stdexcept>
#include <system_error>
#include <thread>
#include <utility>

#include <sys/epoll.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "bench/load/checker.h"

namespace baton::load {
namespace {

using namespace std::chrono_literals;

constexpr Duration kPauseAfterRefusal = 5ms;
// A paced run may catch up for this long after its end. What is still unsent then stays unsent.
constexpr Duration kCatchUp = 250ms;
// After the last ack, consumers look out for duplicates for this long. It is not part of the time.
constexpr Duration kLookOut = 50ms;

Duration read_clock(clockid_t clock = CLOCK_MONOTONIC) {
  timespec time{};
  clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}

class Driver {
 public:
  Driver(const Workload& workload, const Callbacks& callbacks)
      : work_(workload), callbacks_(callbacks), checker_(workload.bytes) {}
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;
  ~Driver() { ::close(epoll_); }

  void run() {
    connect(consumers_, work_.consumers);
    connect(producers_, work_.producers);
    if (producers_.empty()) checker_.expect(made_ = confirmed_ = work_.tasks);
    for (Seat& seat : consumers_) {
      seat.client->start_consuming();
      flush(seat);
    }
    // Give the server a moment to learn of the consumers, which no protocol confirms.
    if (!producers_.empty()) std::this_thread::sleep_for(10ms + 100us * consumers_.size());
    callbacks_.progress(0);
    const Duration cpu_before = read_clock(CLOCK_PROCESS_CPUTIME_ID);
    start_ = now_ = last_progress_ = read_clock();
    while (producing() || !settled()) {
      produce();
      wait_and_read(now_ + std::min<Duration>(work_.patience, 1s));
      if (!settled() && now_ - last_progress_ > work_.patience) break;
    }
    figures_.cpu = read_clock(CLOCK_PROCESS_CPUTIME_ID) - cpu_before;
    if (settled()) look_out();
    finish();
  }

 private:
  // A client and what the driver knows of it.
  struct Seat final : Observer {
    explicit Seat(Driver& owner) : driver(owner) {}
    void confirmed(std::uint64_t first, std::uint64_t count) override {
      answer(first, count, &Driver::on_confirmed);
    }
    void refused(std::uint64_t first, std::uint64_t count) override {
      answer(first, count, &Driver::on_refused);
    }
    void delivered(std::string_view payload) override {
      if (!std::exchange(served, true)) ++driver.figures_.consumers_served;
      driver.on_delivered(payload);
    }
    void acked(std::uint64_t count) override {
      driver.acked_ += count;
      driver.last_progress_ = driver.now_;
    }
    // Skips tasks that were answered before.
    void answer(std::uint64_t first, std::uint64_t count, void (Driver::*then)(const Stamp&)) {
      for (std::uint64_t n = std::max(first, window_start); n < first + count; ++n) {
        if (const auto stamp = std::exchange(window.at(n - window_start), {}))
          (driver.*then)(*stamp);
      }
      for (; !window.empty() && !window.front(); ++window_start) window.pop_front();
    }

    Driver& driver;
    std::unique_ptr<Client> client;
    std::deque<std::optional<Stamp>> window;  // from the oldest unanswered task on
    std::uint64_t window_start = 0;
    bool blocked = false;  // the socket is full
    bool served = false;
  };

  // Keeps trying, because the server may be starting.
  void connect(std::deque<Seat>& seats, std::size_t count) {
    ClientOptions options = work_.client;
    options.consumes = &seats == &consumers_;
    for (; options.index < count; ++options.index) {
      options.address = work_.addresses[options.index % work_.addresses.size()];
      Seat& seat = seats.emplace_back(*this);
      for (const Duration began = read_clock(); !seat.client;) {
        try {
          seat.client = callbacks_.connect(options, seat);
        } catch (const std::runtime_error&) {
          const Duration waited = read_clock() - began;
          if (waited > work_.patience) throw;
          std::this_thread::sleep_for(2ms + waited / 50);
        }
      }
      watch(seat, EPOLL_CTL_ADD);
    }
  }

  void watch(Seat& seat, int change) const {
    epoll_event event{EPOLLIN | (seat.blocked ? EPOLLOUT : 0U), {&seat}};
    if (epoll_ctl(epoll_, change, seat.client->socket(), &event) != 0) {
      throw std::system_error(errno, std::generic_category(), "epoll_ctl");
    }
  }

  void flush(Seat& seat) const {
    const bool blocked = !seat.client->flush();
    if (std::exchange(seat.blocked, blocked) != blocked) watch(seat, EPOLL_CTL_MOD);
  }

  [[nodiscard]] Duration next_due() const {
    if (work_.rate == 0) return now_;
    return start_ +
           Duration(static_cast<std::int64_t>(static_cast<double>(made_) * 1e9 / work_.rate));
  }

  [[nodiscard]] bool producing() const {
    return made_ < work_.tasks && std::max(next_due(), now_ - kCatchUp) < start_ + work_.time;
  }

  [[nodiscard]] bool settled() const {
    return confirmed_ == made_ && checker_.missing() == 0 && acked_ == delivered_;
  }

  std::optional<Stamp> next_task() {
    if (now_ < paused_until_) return std::nullopt;
    if (!again_.empty()) {
      const Stamp stamp = again_.front();
      again_.pop_front();
      return stamp;
    }
    const Duration due = next_due();
    if (!producing() || due > now_ || (work_.single && !settled())) return std::nullopt;
    last_progress_ = now_;
    return Stamp{made_++, due};
  }

  // Offers the due tasks to the producers, which take turns.
  void produce() {
    const std::size_t first = turn_;
    for (std::size_t n = first; n < first + producers_.size(); ++n) {
      Seat& seat = producers_[n % producers_.size()];
      if (!seat.client->may_publish()) continue;
      bytes_.clear();
      while (seat.window.size() < work_.window) {
        const std::optional<Stamp> stamp = next_task();
        if (!stamp) break;
        seat.window.push_back(stamp);
        checker_.append_payload(*stamp, bytes_);
      }
      if (bytes_.empty()) continue;
      payloads_.clear();
      for (std::size_t at = 0; at < bytes_.size(); at += work_.bytes) {
        payloads_.emplace_back(&bytes_[at], work_.bytes);
      }
      if (!consumers_.empty()) checker_.expect(made_);
      seat.client->publish(payloads_);
      flush(seat);
      turn_ = n + 1;
    }
  }

  void look_out() {
    const Duration until = now_ + kLookOut;
    while (now_ < until) wait_and_read(until);
    while (!settled() && now_ < until + work_.patience) wait_and_read(now_ + kLookOut);
  }

  void wait_and_read(Duration wake) {
    if (producing() && next_due() > now_) wake = next_due();
    if (paused_until_ > now_) wake = paused_until_;
    const Duration wait = std::max(wake - read_clock(), Duration(0));
    const timespec timeout{wait / 1s, (wait % 1s).count()};
    std::array<epoll_event, 64> events{};
    const int ready = epoll_pwait2(epoll_, events.data(), events.size(), &timeout, nullptr);
    if (ready < 0 && errno != EINTR) {
      throw std::system_error(errno, std::generic_category(), "epoll_pwait2");
    }
    now_ = read_clock();
    for (const epoll_event& event : std::span(events.data(), events.data() + std::max(ready, 0))) {
      Seat& seat = *static_cast<Seat*>(event.data.ptr);
      if (event.events != EPOLLOUT) seat.client->read();
      flush(seat);
      now_ = read_clock();
    }
  }

  void on_confirmed(const Stamp& stamp) {
    record(figures_.confirm, stamp.due);
    last_progress_ = now_;
    if (++confirmed_ % work_.progress_step == 0) callbacks_.progress(confirmed_);
  }

  void on_refused(const Stamp& stamp) {
    ++figures_.refused;
    again_.push_back(stamp);
    paused_until_ = now_ + kPauseAfterRefusal;
  }

  void on_delivered(std::string_view payload) {
    if (delivered_++ == 0) figures_.first_task_at = now_;
    last_progress_ = now_;
    const std::optional<Stamp> stamp = checker_.check(payload);
    if (stamp && !producers_.empty()) record(figures_.end_to_end, stamp->due);
  }

  void record(commands::LatencyHistogram& histogram, Duration due) {
    const Duration latency = now_ - due;
    histogram.add(latency);
    if (latency <= kStall || work_.rate == 0) return;
    std::vector<Stall>& stalls = figures_.stalls;
    if (stalls.empty() || stalls.back().until < due - start_)
      stalls.push_back({due - start_, {}, {}});
    stalls.back().until = now_ - start_;
    stalls.back().worst = std::max(stalls.back().worst, latency);
  }

  void finish() {
    if (confirmed_ != made_ || acked_ != delivered_) {
      throw std::runtime_error("no answer to " + std::to_string(made_ - confirmed_) +
                               " tasks and " + std::to_string(delivered_ - acked_) + " acks");
    }
    figures_.tasks = made_;
    figures_.lost = checker_.missing();
    figures_.duplicated = checker_.duplicated();
    figures_.corrupted = checker_.corrupted();
    const bool drained = producers_.empty() && delivered_ > 0;
    figures_.time = last_progress_ - (drained ? figures_.first_task_at : start_);
    for (Seat& seat : producers_) {
      seat.client->say_goodbye();
      flush(seat);
    }
    callbacks_.finished(figures_);
  }

  const Workload& work_;
  const Callbacks& callbacks_;
  int epoll_ = epoll_create1(0);
  Checker checker_;
  Figures figures_;
  std::deque<Seat> producers_;
  std::deque<Seat> consumers_;
  std::size_t turn_ = 0;
  std::deque<Stamp> again_;  // refused tasks
  std::string bytes_;        // of the batch that is being published
  std::vector<std::string_view> payloads_;
  std::uint64_t made_ = 0;
  std::uint64_t confirmed_ = 0;
  std::uint64_t delivered_ = 0;
  std::uint64_t acked_ = 0;
  Duration start_{};
  Duration now_{};
  Duration last_progress_{};
  Duration paused_until_{};
};

}  // namespace

void drive(const Workload& workload, const Callbacks& callbacks) {
  prctl(PR_SET_TIMERSLACK, 1UL);  // by default a timer may be 50 µs late
  Driver(workload, callbacks).run();
}

}  // namespace baton::load
