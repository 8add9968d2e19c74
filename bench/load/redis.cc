// Redis Streams with a consumer group: pipelined XADD; one XACK and the next XREADGROUP in a write.
//
// Acked entries are trimmed in bulk, which costs Redis less than XDEL and keeps its memory and its
// rewrites small. The answers are read in place, because hiredis allocates for every element.
#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "bench/load/socket_client.h"

namespace baton::load {
namespace {

class RedisClient final : public SocketClient {
 public:
  RedisClient(const ClientOptions& options, Observer& observer) : SocketClient(options, observer) {
    command(6, "XGROUP", "CREATE", options_.queue, "g", "0", "MKSTREAM");
    await_answer();
    command(5, "XADD", options_.queue, "*", "p");
    add_.swap(output_);
    if (options_.consumes) acked_ms.resize(options_.index + 1);
  }

  void publish(std::span<const std::string_view> payloads) override {
    // Redis syncs after each read. A transaction keeps a batch of several reads to one sync.
    const bool together = payloads.size() > 1 &&
                          payloads.size() * (add_.size() + payloads.front().size()) > kReadBytes;
    if (together) command(1, "MULTI");
    for (const std::string_view payload : payloads) {
      put(add_);
      word(payload);
    }
    if (together) command(1, "EXEC");
  }

  void start_consuming() override {
    command(11, "XREADGROUP", "GROUP", "g", std::to_string(options_.index), "COUNT",
            std::to_string(options_.fetch), "BLOCK", "0", "STREAMS", options_.queue, ">");
  }

 private:
  static constexpr std::size_t kReadBytes = 16 << 10;
  static constexpr std::size_t kTrimBytes = 1 << 18;
  // For each consumer, the time in the last id that it acked. All entries before the least are done.
  static inline std::vector<std::uint64_t> acked_ms;

  void word(std::string_view text) { put("$", text.size(), "\r\n", text, "\r\n"); }

  // Starts a command of `count` words.
  template <typename... Words>
  void command(std::size_t count, const Words&... words) {
    put("*", count, "\r\n");
    (word(words), ...);
  }

  bool take_message(std::string_view& input) override {
    const char kind = input.front();
    if (!take_strings(input)) return false;
    answered_ = true;
    if (kind == '*' && options_.consumes) {
      on_entries();
    } else if (kind == '*' || kind == '$') {
      observer_.confirmed(confirmed_, strings_.size());
      confirmed_ += strings_.size();
    }
    if (kind == ':' && acking_ > 0) {  // a second number answers XTRIM
      observer_.acked(leading_number(strings_.front()));
      acking_ = 0;
    }
    return true;
  }

  // Flattens one answer into strings_.
  bool take_strings(std::string_view& input) {
    strings_.clear();
    for (std::uint64_t left = 1; left > 0; --left) {
      const auto line = take_line(input);
      if (!line) return false;
      if (line->starts_with('-') && !line->starts_with("-BUSYGROUP")) unexpected_answer(*line);
      std::optional<std::string_view> text = line->substr(1);
      if (line->starts_with('*')) {
        left += leading_number(*text);
        continue;
      }
      if (line->starts_with('$')) text = take_body(input, leading_number(*text));
      if (!text) return false;
      strings_.push_back(*text);
    }
    return true;
  }

  // The stream's name is followed by id, field and payload of each entry.
  void on_entries() {
    acking_ = strings_.size() / 3;
    command(3 + acking_, "XACK", options_.queue, "g");
    for (std::size_t at = 1; at + 2 < strings_.size(); at += 3) {
      word(strings_[at]);
      observer_.delivered(strings_[at + 2]);
      untrimmed_ += strings_[at + 2].size();
    }
    acked_ms[options_.index] = leading_number(strings_.at(strings_.size() - 3));
    if (untrimmed_ >= kTrimBytes) {
      const std::uint64_t done = *std::min_element(acked_ms.begin(), acked_ms.end());
      command(5, "XTRIM", options_.queue, "MINID", "~", std::to_string(done));
      untrimmed_ = 0;
    }
    start_consuming();
  }

  std::string add_;  // an XADD without its payload
  std::vector<std::string_view> strings_;
  std::uint64_t confirmed_ = 0;
  std::size_t acking_ = 0;
  std::size_t untrimmed_ = 0;
};

}  // namespace

std::unique_ptr<Client> connect_redis(const ClientOptions& options, Observer& observer) {
  return std::make_unique<RedisClient>(options, observer);
}

}  // namespace baton::load
