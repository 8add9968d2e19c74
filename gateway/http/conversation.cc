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
// The buffers of a proxy and of the network take megabytes at once, and then nothing for long. A
// caller that reads them at this rate keeps its connection.
constexpr std::size_t kReadBytesPerSecond = std::size_t{16} << 10;
constexpr Duration kReadingTimeMax = std::chrono::minutes(5);
// A half-close follows its request at once. A later end is a hang-up that a proxy passes on.
constexpr Duration kHalfCloseWithin = std::chrono::milliseconds(500);
constexpr std::string_view kFirstWord = "HTTP/1.1 ";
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

Conversation::Conversation(ServerState& server, std::shared_ptr<ByteStream> stream, Handler handle,
                           Closure on_over)
    : server_(server),
      stream_(std::move(stream)),
      handle_(std::move(handle)),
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
            ended_ = server_.loop.now();
            advance();
          },
      .on_writable =
          [this] {
            const auto self = shared_from_this();
            note_progress();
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
  while (!exchange_ && !last_ && !behind() && !bytes.empty() && gets_turn() &&
         read_request(bytes)) {
    begin_exchange();
    handle_(ExchangePtr(exchange_));
    if (winding_up_) run_hook(&Exchange::Hooks::on_closing);
  }
  unread_.erase(0, unread_.size() - bytes.size());
  if (unread_.empty() && !reader_ && unread_.capacity() > kBacklogBytesMax) unread_.shrink_to_fit();
  if (ended_ && reader_ && !behind() && !in_line_)
    refuse({wrong("the connection ended in the middle of the request")});
  advancing_ = false;

  if (hung_up()) return abort();
  // Only a write tells a half-close from a close: a caller that has left answers with a reset.
  if (ended_ && exchange_ && exchange_->hooks.brief && !std::exchange(probed_, true))
    write(kFirstWord);
  if ((ended_ || last_) && !exchange_ && !in_line_ && stream_->bytes_queued() == 0) {
    stream_->close();
    return abort();
  }
  stream_->set_reading(unread_.size() <= kBacklogBytesMax);
}

bool Conversation::gets_turn() {
  if (in_line_) return false;
  if (server_.share.admits()) return true;
  in_line_ = true;
  server_.share.wait([weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self) return;
    self->in_line_ = false;
    self->advance();
  });
  return false;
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
  // Even without a body: Java 17 waits for it. HTTP/1.0 has no such answer.
  const Request& request = reader_->request();
  if (!had_header && reader_->has_header() && !request.old_version &&
      lower_case(request.header("expect")) == "100-continue") {
    write("HTTP/1.1 100 Continue\r\n\r\n");
  }
  return reader_->done();
}

void Conversation::begin_exchange() {
  exchange_ = std::make_shared<Exchange>();
  exchange_->conversation_ = this;
  exchange_->remote_host = stream_->remote_host();
  exchange_->has_tls = stream_->has_tls();
  if (reader_) exchange_->request = std::move(reader_->request());
  reader_.reset();
  since_ = server_.loop.now();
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
  const std::size_t size = response.body.size();
  if (!response.gzipped && size >= kGzipBytesMin && response.content_type != kBytesType &&
      size <= (server_.share.spent() ? kGzipBytesMaxIfBusy : kGzipBytesMax) &&
      accepts_gzip(request)) {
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
  if (!std::exchange(probed_, false)) head = kFirstWord;
  line(std::to_string(response.status) + " ", reason_phrase(response.status));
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
  queued_ += bytes.size();
  stream_->write(bytes);
}

void Conversation::note_progress() {
  const std::size_t left = stream_->bytes_queued();
  const auto taken = static_cast<double>(std::exchange(queued_, left) - left);
  const std::chrono::duration<double> reading(taken / kReadBytesPerSecond);
  written_at_ = server_.loop.now();
  read_by_ = std::min(std::max(read_by_, written_at_) + std::chrono::ceil<Duration>(reading),
                      written_at_ + kReadingTimeMax);
}

bool Conversation::hung_up() const {
  if (!ended_ || !exchange_ || !exchange_->hooks.on_gone) return false;
  return !exchange_->hooks.brief || *ended_ - since_ > kHalfCloseWithin;
}

bool Conversation::behind() const { return stream_->bytes_queued() > kBacklogBytesMax; }

void Conversation::end_exchange() {
  detach();
  since_ = server_.loop.now();
  advance();
}

Exchange::Hooks Conversation::detach() {
  count_body(0);
  job_.reset();
  after_job_ = {};
  const ExchangePtr exchange = std::exchange(exchange_, nullptr);
  if (!exchange) return {};
  exchange->conversation_ = nullptr;
  std::string().swap(exchange->request.body);  // a handler may keep the exchange for a while
  return std::exchange(exchange->hooks, {});
}

void Conversation::set_aside(Closure job, Closure then) {
  if (server_.worker == nullptr) {
    job();
    return then();
  }
  job_ = std::make_shared<Closure>(std::move(job));
  after_job_ = std::move(then);
  const std::weak_ptr<Closure> wanted = job_;
  const auto work = [wanted] {
    if (const auto kept = wanted.lock()) (*kept)();
  };
  const auto go_on = [wanted, weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || wanted.expired()) return;
    self->job_.reset();
    std::exchange(self->after_job_, {})();
    // The handler may have set its hooks only now.
    if (self->winding_up_) self->run_hook(&Exchange::Hooks::on_closing);
    self->advance();
  };
  // Many jobs may have ended while the loop was busy, so what follows them takes turns too.
  server_.worker->run(work, [go_on, weak = weak_from_this()] {
    if (const auto self = weak.lock())
      self->server_.share.admits() ? go_on() : self->server_.share.wait(go_on);
  });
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
    if (now - written_at_ > kUnreadTimeout && now > read_by_) abort();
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
  last_ = last_ || (!reader_ && !in_line_);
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

void Exchange::set_aside(Closure job, Closure then) {
  conversation_->set_aside(std::move(job), std::move(then));
}

Status Exchange::admit() const { return conversation_->stream_->admit(); }

Shown Exchange::shown() const { return conversation_->stream_->shown(); }

void Exchange::cut_off(const Problem& problem) {
  if (over()) return;
  if (streams_) return conversation_->abort();
  const Closure on_gone = hooks.on_gone;
  refuse(problem);
  if (on_gone) on_gone();
}

void Exchange::respond(Response response) {
  if (!over()) conversation_->respond(std::move(response));
}

void Exchange::begin_stream(Response head) {
  if (over()) return;
  streams_ = true;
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
