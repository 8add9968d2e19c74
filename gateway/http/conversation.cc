#include "gateway/http/conversation.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <ctime>
#include <utility>

#include "gateway/http/gzip.h"

namespace baton::http {
namespace {

constexpr Duration kRequestTimeout = std::chrono::seconds(10);
// This many body bytes extend the deadline by a second: a slow link succeeds, a trickle does not.
constexpr std::size_t kBodyBytesPerSecond = std::size_t{32} << 10;
// Longer than the 60 s timeout of most proxies, so that they close first.
constexpr Duration kIdleTimeout = std::chrono::seconds(75);
constexpr Duration kUnreadTimeout = std::chrono::seconds(30);
constexpr std::size_t kBacklogBytesMax = std::size_t{64} << 10;  // in each direction
constexpr std::size_t kAllBodiesBytesMax = std::size_t{256} << 20;

constexpr std::string_view kSafetyHeaders =
    "X-Content-Type-Options: nosniff\r\n"
    "Vary: Accept-Encoding, Origin\r\n";
constexpr std::string_view kPagePolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; "
    "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
constexpr std::string_view kDataPolicy = "default-src 'none'; frame-ancestors 'none'";

const std::string& date_of(ServerState& server) {
  const std::time_t second = server.loop.wall_now().ms / 1000;
  if (std::exchange(server.date_second, second) != second) {
    std::tm parts{};
    gmtime_r(&second, &parts);
    std::array<char, 40> text{};
    server.date.assign(text.data(),
                       std::strftime(text.data(), text.size(), "%a, %d %b %Y %T GMT", &parts));
  }
  return server.date;
}

}  // namespace

Conversation::Conversation(ServerState& server, std::shared_ptr<ByteStream> stream, Closure on_over)
    : server_(server),
      stream_(std::move(stream)),
      on_over_(std::move(on_over)),
      since_(server.loop.now()) {}

Conversation::~Conversation() { detach(); }

void Conversation::start() {
  stream_->start({
      .on_bytes =
          [this](std::string_view bytes) {
            unread_ += bytes;
            advance();
          },
      .on_end =
          [this] {
            ended_ = true;
            advance();
          },
      .on_writable =
          [this] {
            const auto self = shared_from_this();
            written_at_ = server_.loop.now();
            if (!behind()) run_hook(&Exchange::Hooks::on_writable);
            advance();
          },
      .on_broken = [this] { abort(); },
  });
}

// ---- requests ---------------------------------------------------------------------------------

void Conversation::advance() {
  if (!stream_ || std::exchange(advancing_, true)) return;
  const auto self = shared_from_this();
  std::string_view bytes = unread_;
  while (!exchange_ && !last_ && !behind() && read_request(bytes)) {
    begin_exchange();
    server_.handle(ExchangePtr(exchange_));
    if (winding_up_) run_hook(&Exchange::Hooks::on_closing);
  }
  unread_.erase(0, unread_.size() - bytes.size());
  if (unread_.empty() && !reader_ && unread_.capacity() > kBacklogBytesMax) unread_.shrink_to_fit();
  if (ended_ && reader_ && !behind())
    refuse({wrong("the connection ended in the middle of the request")});
  advancing_ = false;

  if (hung_up()) return abort();
  if ((ended_ || last_) && !exchange_ && stream_->bytes_queued() == 0) {
    stream_->close();
    return abort();
  }
  stream_->set_reading(unread_.size() <= kBacklogBytesMax);
}

// Returns true when a request is complete.
bool Conversation::read_request(std::string_view& bytes) {
  if (!reader_) {
    // Some clients send a line end after the body without counting it.
    bytes.remove_prefix(std::min(bytes.find_first_not_of("\r\n"), bytes.size()));
    if (bytes.empty()) return false;
    reader_.emplace(server_.body_bytes_max);
    since_ = server_.loop.now();
  }
  const bool had_header = reader_->has_header();
  std::optional<Problem> problem = reader_->read(bytes);
  count_body(reader_->request().body.size());
  if (!problem && body_bytes_ > kBacklogBytesMax && server_.body_bytes > kAllBodiesBytesMax) {
    problem = {{ErrorCode::kRetryLater, "too many large requests are under way"}};
  }
  if (problem) {
    refuse(*problem);
    return false;
  }
  if (reader_->done()) return true;
  if (!had_header && reader_->has_header() &&
      lower_case(reader_->request().header("expect")) == "100-continue") {
    write("HTTP/1.1 100 Continue\r\n\r\n");
  }
  return false;
}

void Conversation::begin_exchange() {
  exchange_ = std::make_shared<Exchange>();
  exchange_->conversation_ = this;
  exchange_->remote_host = stream_->remote_host();
  if (reader_) exchange_->request = std::move(reader_->request());
  reader_.reset();
}

void Conversation::count_body(std::size_t bytes) {
  server_.body_bytes = server_.body_bytes - std::exchange(body_bytes_, bytes) + bytes;
}

// ---- responses --------------------------------------------------------------------------------

void Conversation::refuse(const Problem& problem) {
  last_ = true;
  begin_exchange();
  respond(problem.response());
}

void Conversation::respond(Response response) {
  const Request& request = exchange_->request;
  if (!response.gzipped && response.body.size() >= kGzipBytesMin &&
      response.content_type != kBytesType && accepts_gzip(request)) {
    response.body = gzip(response.body, 1);
    response.gzipped = true;
  }
  write_head(response, response.body.size());
  if (request.method != "HEAD") write(response.body);
  end_exchange();
}

void Conversation::write_head(const Response& response, std::optional<std::size_t> length) {
  const Request& request = exchange_->request;
  last_ = last_ || !request.keep_alive || server_.draining || (!length && request.old_version);
  ++server_.responses[response.status / 100 - 1];
  std::string head;
  head.reserve(512);
  const auto line = [&head](std::string_view start, std::string_view rest) {
    head.append(start).append(rest).append("\r\n");
  };
  line("HTTP/1.1 " + std::to_string(response.status) + " ", reason_phrase(response.status));
  line("Date: ", date_of(server_));
  if (!response.content_type.empty()) line("Content-Type: ", response.content_type);
  if (response.gzipped) line("Content-Encoding: ", "gzip");
  if (length && response.status != 204) line("Content-Length: ", std::to_string(*length));
  if (!length && !request.old_version) line("Transfer-Encoding: ", "chunked");
  if (last_ || request.old_version) line("Connection: ", last_ ? "close" : "keep-alive");
  line("Cache-Control: ", response.caching);
  line("Content-Security-Policy: ",
       response.content_type.starts_with("text/html") ? kPagePolicy : kDataPolicy);
  write(head.append(kSafetyHeaders)
            .append(exchange_->headers)
            .append(response.headers)
            .append("\r\n"));
}

// An empty piece is the last one.
void Conversation::write_piece(std::string_view piece) {
  if (exchange_->request.old_version) return write(piece);
  std::array<char, 16> size{};
  write({size.data(), std::to_chars(size.begin(), size.end(), piece.size(), 16).ptr});
  write("\r\n");
  write(piece);
  write("\r\n");
}

void Conversation::write(std::string_view bytes) {
  if (stream_->bytes_queued() == 0) written_at_ = server_.loop.now();
  stream_->write(bytes);
}

bool Conversation::hung_up() const { return ended_ && exchange_ && exchange_->hooks.on_gone; }

bool Conversation::behind() const { return stream_->bytes_queued() > kBacklogBytesMax; }

void Conversation::end_exchange() {
  detach();
  since_ = server_.loop.now();
  advance();
}

Exchange::Hooks Conversation::detach() {
  count_body(0);
  const ExchangePtr exchange = std::exchange(exchange_, nullptr);
  if (!exchange) return {};
  exchange->conversation_ = nullptr;
  std::string().swap(exchange->request.body);  // a handler may keep the exchange for a while
  return std::exchange(exchange->hooks, {});
}

// Runs a copy, because a hook that ends the exchange destroys the original.
void Conversation::run_hook(Closure Exchange::Hooks::* hook) {
  if (const Closure copy = exchange_ ? exchange_->hooks.*hook : nullptr) copy();
}

// ---- the end ----------------------------------------------------------------------------------

void Conversation::check_deadlines() {
  if (!stream_) return;
  if (hung_up()) return abort();  // the caller left before the handler began to wait
  const MonoTime now = server_.loop.now();
  if (stream_->bytes_queued() > 0) {
    if (now - written_at_ > kUnreadTimeout) abort();
  } else if (reader_) {
    if (now - since_ <= kRequestTimeout + std::chrono::seconds(body_bytes_ / kBodyBytesPerSecond))
      return;
    refuse({{ErrorCode::kDeadlineExceeded, reader_->has_header()
                                               ? "the body did not arrive in time"
                                               : "the header did not arrive in time"},
            "Send the whole request at once, with as many bytes as Content-Length says.",
            408});
  } else if (!exchange_ && now - since_ > kIdleTimeout) {
    abort();
  }
}

void Conversation::wind_up() {
  const auto self = shared_from_this();
  winding_up_ = true;
  last_ = last_ || !reader_;
  run_hook(&Exchange::Hooks::on_closing);
  advance();
}

void Conversation::abort() {
  if (!stream_) return;
  const auto self = shared_from_this();
  stream_.reset();
  if (const Closure on_gone = detach().on_gone) on_gone();
  on_over_();
}

// ---- what a handler sees of it ----------------------------------------------------------------

void Exchange::respond(Response response) {
  if (!over()) conversation_->respond(std::move(response));
}

void Exchange::begin_stream(Response head) {
  if (over()) return;
  conversation_->write_head(head, std::nullopt);
  if (request.method == "HEAD") conversation_->end_exchange();
}

void Exchange::write(std::string_view piece) {
  if (!over() && !piece.empty()) conversation_->write_piece(piece);
}

void Exchange::end_stream() {
  if (over()) return;
  conversation_->write_piece({});
  conversation_->end_exchange();
}

bool Exchange::behind() const { return !over() && conversation_->behind(); }

}  // namespace baton::http
