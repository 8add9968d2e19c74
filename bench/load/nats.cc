// NATS JetStream: a work queue or a stream in files, pipelined publishes and one shared pull consumer.
//
// Only the last ack of a write asks for an answer. The protocol is spoken directly, because the
// threads of libnats would take processor time from the server.
#include <memory>
#include <string>

#include "bench/load/socket_client.h"

namespace baton::load {
namespace {

class NatsClient final : public SocketClient {
 public:
  NatsClient(const ClientOptions& options, Observer& observer)
      : SocketClient(options, observer),
        inbox_((options.consumes ? "_c" : "_p") + std::to_string(options.index) + ".") {
    const std::string& queue = options_.queue;
    put(R"(CONNECT {"verbose":false,"headers":true,"no_responders":true})", "\r\n");
    put("SUB ", inbox_, "* 1\r\n");
    const std::string kind = options_.copies == 0
                                 ? R"("retention":"workqueue")"
                                 : R"("num_replicas":)" + std::to_string(options_.copies);
    request("STREAM.CREATE." + queue, "{" + kind + R"(,"storage":"file","name":")" + queue + "\"}");
    if (!options_.consumes) return;
    request("CONSUMER.DURABLE.CREATE." + queue + ".g",
            R"({"config":{"durable_name":"g","ack_policy":"explicit","max_ack_pending":-1},)"
            R"("stream_name":")" +
                queue + "\"}");
  }

  void publish(std::span<const std::string_view> payloads) override {
    for (const std::string_view payload : payloads) {
      put("PUB ", options_.queue, " ", inbox_, published_++, " ", payload.size(), "\r\n", payload,
          "\r\n");
    }
  }

  void start_consuming() override {
    const std::string batch = std::to_string(options_.fetch - pulled_);
    put("PUB $JS.API.CONSUMER.MSG.NEXT.", options_.queue, ".g ", inbox_, "next ", batch.size(),
        "\r\n", batch, "\r\n");
    pulled_ = options_.fetch;
  }

 private:
  void request(const std::string& subject, const std::string& body) {
    put("PUB $JS.API.", subject, " ", inbox_, "api ", body.size(), "\r\n", body, "\r\n");
    await_answer();
  }

  // A message is "MSG subject subscription [reply-to] size".
  bool take_message(std::string_view& input) override {
    const auto line = take_line(input);
    if (!line) return false;
    if (*line == "PING") put("PONG\r\n");
    if (*line == "PING" || line->starts_with("INFO")) return true;
    if (!line->starts_with("MSG ")) unexpected_answer(*line);
    const std::size_t last_space = line->rfind(' ');
    const auto body = take_body(input, leading_number(line->substr(last_space + 1)));
    if (!body) return false;
    const std::string_view words = line->substr(4, last_space - 4);
    if (words.starts_with(inbox_)) {
      on_answer(words.substr(inbox_.size()), *body);
      return true;
    }
    observer_.delivered(*body);
    if (unacked_++ > 0) put("PUB ", ack_subject_, " 0\r\n\r\n");
    ack_subject_ = words.substr(words.rfind(' ') + 1);
    return true;
  }

  // The subject ends with the number of the task, or with the count of acks.
  void on_answer(std::string_view subject, std::string_view body) {
    if (body.find("\"error\"") != std::string_view::npos) unexpected_answer(body);
    if (!answered_) {
      answered_ = true;
    } else if (options_.consumes) {
      observer_.acked(leading_number(subject));
    } else {
      observer_.confirmed(leading_number(subject), 1);
    }
  }

  void after_read() override {
    if (unacked_ == 0) return;
    put("PUB ", ack_subject_, " ", inbox_, unacked_, " 0\r\n\r\n");
    pulled_ -= unacked_;
    unacked_ = 0;
    if (pulled_ <= options_.fetch / 2) start_consuming();
  }

  std::string inbox_;
  std::string ack_subject_;  // of the last delivery
  std::uint64_t published_ = 0;
  std::size_t pulled_ = 0;  // asked for and not yet delivered
  std::size_t unacked_ = 0;
};

}  // namespace

std::unique_ptr<Client> connect_nats(const ClientOptions& options, Observer& observer) {
  return std::make_unique<NatsClient>(options, observer);
}

}  // namespace baton::load
