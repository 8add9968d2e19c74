// Offers tasks at given rates, whether the cluster keeps up or not, and completes what it stores.
//
//   surge HOST:PORT QUEUE WINDOW RATE SECONDS [RATE SECONDS ...]
//
// RATE 0 offers tasks as fast as they are completed. A refused task is not offered again, and one
// that finds WINDOW tasks unanswered is counted as held back. Prints a line of JSON each second. Run
// by scripts/dev bench overload.
#include <algorithm>
#include <cstdlib>
#include <iostream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <nlohmann/json.hpp>

#include "proto/broker.pb.h"

#include "client/embedded.h"
#include "common/daemon/stderr_logger.h"
#include "common/net/asio_loop.h"
#include "common/net/asio_transport.h"
#include "common/net/channel.h"

namespace baton {
namespace {

constexpr std::size_t kClients = 4;
constexpr std::uint32_t kPayloadBytes = 256;
constexpr std::uint64_t kTasksPerRequest = 128;
constexpr std::uint64_t kUnfinishedMax = 2 * kClients * kProducerWindow;  // at rate 0

struct Counts {
  std::uint64_t offered = 0;
  std::uint64_t held_back = 0;
  std::uint64_t confirmed = 0;
  std::uint64_t refused = 0;
  std::uint64_t completed = 0;
  std::uint64_t acks_refused = 0;
  std::vector<double> refusal_ms;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(Counts, offered, held_back, confirmed, refused, completed,
                                   acks_refused, refusal_ms)

class Surge {
 public:
  explicit Surge(std::uint64_t window) : window_(window) {}

  Status start(const std::string& manager, const std::string& queue) {
    BATON_ASSIGN_OR_RETURN(const Address address, parse_address(manager));
    BATON_ASSIGN_OR_RETURN(
        client_, client::open_embedded({loop_, transport_, logger_},
                                       {.managers = {manager},
                                        .seed = static_cast<std::uint64_t>(loop_.wall_now().ms)}));
    request_.set_queue(queue);
    request_.mutable_length()->Resize(kTasksPerRequest, kPayloadBytes);
    client::ConsumerHandlers handlers;
    handlers.on_task = [this](const client::Claim& claim) {
      claim.ack({}, [this](const client::OperationResult& result) {
        ++(result.status.ok() ? counts_.completed : counts_.acks_refused);
        --unfinished_;
      });
    };
    ChannelEvents events;
    events.on_frame = [this](const Frame& frame) { on_produced(frame); };
    for (std::size_t i = 0; i < kClients; ++i) {
      BATON_ASSIGN_OR_RETURN(
          auto consumer,
          client_->make_consumer({.queues = {queue}, .concurrency = kProducerWindow}, handlers));
      consumers_.push_back(std::move(consumer));
      // The library would hide refusals by trying again, so the producers speak the protocol.
      producers_.push_back(
          Channel::create(loop_, transport_, logger_, i + 1, {.addresses = {address}}, events));
      producers_.back()->start();
    }
    const auto connected = [this] { return std::ranges::all_of(producers_, &Channel::is_open); };
    return loop_.run_until(connected, std::chrono::seconds(10))
               ? Status()
               : Status(ErrorCode::kUnavailable, "the manager does not answer");
  }

  Counts run_for_a_second(std::uint64_t rate) {
    bool over = false;
    offer(rate, loop_.now(), over);
    loop_.run_until([&over] { return over; }, std::chrono::hours(1));
    return std::exchange(counts_, {});
  }

 private:
  void offer(std::uint64_t rate, MonoTime began, bool& over) {
    const double passed = std::chrono::duration<double>(loop_.now() - began).count();
    const auto due = static_cast<std::uint64_t>(static_cast<double>(rate) * std::min(passed, 1.0));
    while (sent_at_.size() * kTasksPerRequest < window_ &&
           (rate == 0 ? unfinished_ < kUnfinishedMax : counts_.offered < due)) {
      sent_at_[++requests_] = loop_.now();
      const std::string_view payload = payloads_;
      producers_[requests_ % kClients]->send(v1::PRODUCE, requests_, request_, {&payload, 1});
      counts_.offered += kTasksPerRequest;
      unfinished_ += kTasksPerRequest;
    }
    counts_.held_back = due - std::min(due, counts_.offered);
    over = passed >= 1;
    if (!over)
      loop_.call_after(Millis(1), [this, rate, began, &over] { offer(rate, began, over); });
  }

  void on_produced(const Frame& frame) {
    v1::Produced answer;
    BATON_CHECK(frame.type == v1::PRODUCED && parse_metadata(frame.metadata, answer).ok());
    const std::chrono::duration<double, std::milli> took =
        loop_.now() - sent_at_.at(frame.request_id);
    sent_at_.erase(frame.request_id);
    for (const v1::ProducedRun& run : answer.run()) {
      if (run.code() == v1::OK) {
        counts_.confirmed += run.count();
        continue;
      }
      counts_.refused += run.count();
      unfinished_ -= run.count();
      counts_.refusal_ms.push_back(took.count());
    }
  }

  const std::uint64_t window_;
  AsioLoop loop_;
  StderrLogger logger_{{.level = LogLevel::kWarn, .component = "surge"}};
  AsioTransport transport_{loop_, logger_};
  v1::Produce request_;
  const std::string payloads_ = std::string(kTasksPerRequest * kPayloadBytes, 'x');
  std::uint64_t requests_ = 0;
  std::map<std::uint64_t, MonoTime> sent_at_;  // by request
  std::uint64_t unfinished_ = 0;
  Counts counts_;
  std::unique_ptr<client::Client> client_;
  std::vector<std::unique_ptr<client::Consumer>> consumers_;
  std::vector<std::unique_ptr<Channel>> producers_;
};

}  // namespace
}  // namespace baton

int main(int argc, char** argv) {
  if (argc < 6 || argc % 2 == 1) {
    std::cerr << "usage: surge HOST:PORT QUEUE WINDOW RATE SECONDS [RATE SECONDS ...]\n";
    return 2;
  }
  baton::Surge surge(std::strtoull(argv[3], nullptr, 10));
  if (const baton::Status status = surge.start(argv[1], argv[2]); !status.ok()) {
    std::cerr << status.to_string() << "\n";
    return 1;
  }
  for (int i = 4; i < argc; i += 2) {
    const std::uint64_t rate = std::strtoull(argv[i], nullptr, 10);
    for (long left = std::strtol(argv[i + 1], nullptr, 10); left > 0; --left) {
      std::cout << nlohmann::json(surge.run_for_a_second(rate)) << std::endl;
    }
  }
  return 0;
}
