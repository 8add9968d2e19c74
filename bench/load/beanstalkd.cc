// beanstalkd: pipelined put; the deletes and the next reserves in one write.
//
// A reserve takes one job and holds up the commands behind it. So only the first of a fetch waits,
// and a fetch grows only while jobs are plenty.
#include <algorithm>
#include <memory>
#include <vector>

#include "bench/load/socket_client.h"

namespace baton::load {
namespace {

class BeanstalkdClient final : public SocketClient {
 public:
  BeanstalkdClient(const ClientOptions& options, Observer& observer)
      : SocketClient(options, observer) {
    put(options_.consumes ? "watch " : "use ", options_.queue, "\r\n");
    await_answer();
  }

  void publish(std::span<const std::string_view> payloads) override {
    for (const std::string_view payload : payloads) {
      put("put 0 0 120 ", payload.size(), "\r\n", payload, "\r\n");
    }
  }

  void start_consuming() override {
    reserving_ = std::clamp<std::size_t>(2 * jobs_.size(), 1, options_.fetch);
    for (const std::uint64_t job : jobs_) put("delete ", job, "\r\n");
    jobs_.clear();
    put("reserve\r\n");
    for (std::size_t n = 1; n < reserving_; ++n) put("reserve-with-timeout 0\r\n");
  }

 private:
  bool take_message(std::string_view& input) override {
    const auto line = take_line(input);
    if (!line) return false;
    if (line->starts_with("INSERTED")) {
      observer_.confirmed(confirmed_++, 1);
    } else if (line->starts_with("RESERVED")) {
      const auto payload = take_body(input, leading_number(line->substr(line->rfind(' ') + 1)));
      if (!payload) return false;
      observer_.delivered(*payload);
      jobs_.push_back(leading_number(line->substr(line->find(' ') + 1)));
      if (--reserving_ == 0) start_consuming();
    } else if (*line == "TIMED_OUT") {
      if (--reserving_ == 0) start_consuming();
    } else if (*line == "DELETED") {
      observer_.acked(1);
    } else if (line->starts_with("USING") || line->starts_with("WATCHING")) {
      answered_ = true;
    } else {
      unexpected_answer(*line);
    }
    return true;
  }

  std::uint64_t confirmed_ = 0;
  std::size_t reserving_ = 0;
  std::vector<std::uint64_t> jobs_;
};

}  // namespace

std::unique_ptr<Client> connect_beanstalkd(const ClientOptions& options, Observer& observer) {
  return std::make_unique<BeanstalkdClient>(options, observer);
}

}  // namespace baton::load
