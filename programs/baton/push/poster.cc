#include "programs/baton/push/poster.h"

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <sys/epoll.h>

#include "common/base/check.h"
#include "common/base/limits.h"
#include "common/base/status_macros.h"
#include "common/base/text/plain_text.h"
#include "programs/baton/push/libcurl.h"
#include "programs/baton/push/secrets.h"

namespace baton::push {
namespace {

using Descriptor = boost::asio::posix::stream_descriptor;

constexpr int kSocketsPerTurn = 64;
// Servers close idle connections after 2 seconds or more. A request that crossed such a close could
// not be told from one that crashed its handler, so a connection is given up earlier.
constexpr long kIdleSecondsMax = 1;
constexpr long kFinalStatusMin = 200;

class Transfer final : public Poster::Request {
 public:
  Transfer(CURLM* multi, const Endpoint& endpoint, const std::vector<std::string>& headers,
           std::string_view body, std::function<void(Response)> done)
      : multi_(multi), may_name_host_(!has_stray_at_sign(endpoint.url)), done_(std::move(done)) {
    // Otherwise a large body waits a second for "100 Continue", which many servers never send.
    add_header("Expect:");
    for (const std::string& header : headers) add_header(header.c_str());
    aim_at(endpoint);
    set(CURLOPT_HTTPHEADER, headers_);
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body.size()));
    set(CURLOPT_POSTFIELDS, body.empty() ? "" : &body.front());
    set(CURLOPT_HEADERFUNCTION, &on_header);
    set(CURLOPT_HEADERDATA, &states_length_);
    set(CURLOPT_WRITEFUNCTION, &on_body);
    set(CURLOPT_WRITEDATA, &response_.body);
    set(CURLOPT_PREREQFUNCTION, &before_sending);
    set(CURLOPT_PREREQDATA, this);
    set(CURLOPT_ERRORBUFFER, error_.data());
    set(CURLOPT_PRIVATE, this);
    BATON_CHECK(curl().multi_add_handle(multi_, easy_) == CURLM_OK);
  }
  ~Transfer() override {
    curl().multi_remove_handle(multi_, easy_);
    curl().easy_cleanup(easy_);
    curl().slist_free_all(headers_);
  }
  Transfer(const Transfer&) = delete;
  Transfer& operator=(const Transfer&) = delete;

  // The status counts however the body ends. Before the request is sent, only a proxy can have answered.
  [[nodiscard]] Response take_response() override {
    const long status = get<long>(CURLINFO_RESPONSE_CODE);
    if (response_.was_sent && status >= kFinalStatusMin) {
      response_.status = status;
      response_.retry_after = std::chrono::seconds(get<curl_off_t>(CURLINFO_RETRY_AFTER));
      if (const char* type = get<char*>(CURLINFO_CONTENT_TYPE)) response_.content_type = type;
    }
    return std::move(response_);
  }

  void use_new_connection() { set(CURLOPT_FRESH_CONNECT, 1L); }

  void finish(CURLcode code) {
    Response response = take_response();
    // A body without a length ends with its connection. Many servers close that without the notice
    // of TLS, which libcurl 8 reports as an error.
    response.is_whole = code == CURLE_OK || (code == CURLE_RECV_ERROR && !states_length_ &&
                                             get<long>(CURLINFO_OS_ERRNO) != ECONNRESET);
    if (response.status == 0) response.error = error_of(code);
    if (response.status == 0 && has_new_connection_ && was_handshake_refused())
      response.was_sent = false;
    std::exchange(done_, {})(std::move(response));
  }

 private:
  // With TLS 1.3, the request is written before the server's verdict on the handshake arrives. libcurl
  // has no code for that verdict, only words. getpeername() fails if the server has hung up already.
  [[nodiscard]] bool was_handshake_refused() const {
    const std::string_view error(error_.data());
    const auto has = [error](const char* words) { return error.find(words) != error.npos; };
    return has("alert certificate required") || has("alert bad certificate") ||
           has("alert handshake failure") || has("getpeername() failed");
  }

  [[nodiscard]] std::string error_of(CURLcode code) const {
    if (code == CURLE_ABORTED_BY_CALLBACK || code == CURLE_OK)
      return "the service closed the connection without a response";
    return may_name_host_ && error_[0] != '\0' ? error_.data() : curl().easy_strerror(code);
  }

  void aim_at(const Endpoint& endpoint) {
    set(CURLOPT_URL, endpoint.url.c_str());
    set(CURLOPT_USERAGENT, "baton");
    set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
    set(CURLOPT_TIMEOUT_MS, static_cast<long>(endpoint.timeout.count()));
    set(CURLOPT_TCP_KEEPALIVE, 1L);
    set(CURLOPT_MAXAGE_CONN, kIdleSecondsMax);
    set(CURLOPT_NOSIGNAL, 1L);
    if (!endpoint.ca_file.empty()) set(CURLOPT_CAINFO, endpoint.ca_file.c_str());
    // Only the file counts. With a directory too, libcurl would parse the file for each connection.
    curl().easy_setopt(easy_, CURLOPT_CAPATH, nullptr);
#if CURL_AT_LEAST_VERSION(7, 87, 0)
    // Ending a request must not wait for a slow DNS lookup, since heartbeats would wait too.
    curl().easy_setopt(easy_, CURLOPT_QUICK_EXIT, 1L);
#endif
  }

  void add_header(const char* line) {
    headers_ = curl().slist_append(headers_, line);
    BATON_CHECK(headers_ != nullptr);
  }

  template <class Value>
  void set(CURLoption option, Value value) {
    BATON_CHECK(curl().easy_setopt(easy_, option, value) == CURLE_OK);
  }

  template <class Value>
  [[nodiscard]] Value get(CURLINFO what) const {
    Value value{};
    curl().easy_getinfo(easy_, what, &value);
    return value;
  }

  // If a kept connection closes without a response, libcurl wants to send the request again.
  static int before_sending(void* transfer, char* /*peer*/, char* /*local*/, int /*peer_port*/,
                            int /*local_port*/) {
    auto* const self = static_cast<Transfer*>(transfer);
    if (std::exchange(self->response_.was_sent, true)) return CURL_PREREQFUNC_ABORT;
    self->has_new_connection_ = self->get<long>(CURLINFO_NUM_CONNECTS) > 0;
    return CURL_PREREQFUNC_OK;
  }

  static std::size_t on_header(char* bytes, std::size_t /*one*/, std::size_t size, void* flag) {
    const std::string line = lower_case({bytes, size});
    bool& states_length = *static_cast<bool*>(flag);
    if (line.starts_with("http/")) states_length = false;  // A proxy's response may come first.
    if (line.starts_with("content-length:") || line.starts_with("transfer-encoding:"))
      states_length = true;
    return size;
  }

  static std::size_t on_body(char* bytes, std::size_t /*one*/, std::size_t size, void* body) {
    return static_cast<std::string*>(body)->append(bytes, size).size() > kResultBytesMax ? 0 : size;
  }

  CURLM* const multi_;
  const bool may_name_host_;
  CURL* const easy_ = curl().easy_init();
  curl_slist* headers_ = nullptr;
  std::function<void(Response)> done_;
  Response response_;
  bool has_new_connection_ = false;  // The request was not written to a kept connection.
  bool states_length_ = false;       // The response has Content-Length, or comes in chunks.
  std::array<char, CURL_ERROR_SIZE> error_{};
};

// libcurl opens and closes its sockets itself, which Asio does not allow. So they are in an epoll
// set of their own, and the loop watches only that set.
class CurlPoster final : public Poster {
 public:
  CurlPoster(AsioLoop& loop, Endpoint endpoint, std::size_t connections_kept, Descriptor sockets,
             Descriptor idle)
      : loop_(loop),
        endpoint_(std::move(endpoint)),
        sockets_(std::move(sockets)),
        idle_(std::move(idle)) {
    curl().multi_setopt(multi_, CURLMOPT_MAXCONNECTS, static_cast<long>(connections_kept));
    curl().multi_setopt(multi_, CURLMOPT_SOCKETFUNCTION, &watch_socket);
    curl().multi_setopt(multi_, CURLMOPT_SOCKETDATA, this);
    curl().multi_setopt(multi_, CURLMOPT_TIMERFUNCTION, &set_timer);
    curl().multi_setopt(multi_, CURLMOPT_TIMERDATA, this);
    await_sockets();
  }
  ~CurlPoster() override {
    curl().multi_cleanup(multi_);
    loop_.cancel(timer_);
  }

  std::unique_ptr<Request> post(const std::vector<std::string>& headers, std::string_view body,
                                std::function<void(Response)> done) override {
    auto transfer = std::make_unique<Transfer>(multi_, endpoint_, headers, body, std::move(done));
    // Input on an idle connection means that the server has closed it. With TLS, libcurl 7 would
    // still send on it, until it drops the connection for its age.
    if (epoll_event input{}; ::epoll_wait(idle_.native_handle(), &input, 1, 0) > 0)
      transfer->use_new_connection();
    return transfer;
  }

 private:
  // If a socket cannot be watched, its request times out.
  static int watch_socket(CURL* /*easy*/, curl_socket_t socket, int what, void* poster,
                          void* /*own*/) {
    auto* const self = static_cast<CurlPoster*>(poster);
    epoll_event input{.events = EPOLLIN, .data = {}};
    ::epoll_ctl(self->idle_.native_handle(),
                what == CURL_POLL_REMOVE ? EPOLL_CTL_ADD : EPOLL_CTL_DEL, socket, &input);
    const int epoll = self->sockets_.native_handle();
    epoll_event event{.events = 0, .data = {.fd = socket}};
    if ((what & CURL_POLL_IN) != 0) event.events |= EPOLLIN;
    if ((what & CURL_POLL_OUT) != 0) event.events |= EPOLLOUT;
    if (what == CURL_POLL_REMOVE) {
      ::epoll_ctl(epoll, EPOLL_CTL_DEL, socket, nullptr);
    } else if (::epoll_ctl(epoll, EPOLL_CTL_ADD, socket, &event) != 0) {
      ::epoll_ctl(epoll, EPOLL_CTL_MOD, socket, &event);
    }
    return 0;
  }

  static int set_timer(CURLM* /*multi*/, long ms, void* poster) {
    auto* const self = static_cast<CurlPoster*>(poster);
    self->loop_.cancel(self->timer_);
    if (ms >= 0)
      self->timer_ =
          self->loop_.call_after(Millis(ms), [self] { self->advance(CURL_SOCKET_TIMEOUT); });
    return 0;
  }

  void await_sockets() {
    sockets_.async_wait(Descriptor::wait_read, [this](const boost::system::error_code& error) {
      if (!error) serve_sockets();
    });
  }

  void serve_sockets() {
    std::array<epoll_event, kSocketsPerTurn> ready{};
    const int count = ::epoll_wait(sockets_.native_handle(), ready.data(), kSocketsPerTurn, 0);
    for (int i = 0; i < count; ++i) advance(ready[static_cast<std::size_t>(i)].data.fd);
    await_sockets();
  }

  void advance(curl_socket_t socket) {
    int count = 0;
    curl().multi_socket_action(multi_, socket, 0, &count);
    while (const CURLMsg* ended = curl().multi_info_read(multi_, &count)) {
      void* transfer = nullptr;
      curl().easy_getinfo(ended->easy_handle, CURLINFO_PRIVATE, &transfer);
      static_cast<Transfer*>(transfer)->finish(ended->data.result);
    }
  }

  AsioLoop& loop_;
  const Endpoint endpoint_;
  Descriptor sockets_;
  Descriptor idle_;  // An epoll set of the kept sockets that no request uses.
  CURLM* const multi_ = curl().multi_init();
  Loop::TimerId timer_ = 0;
};

}  // namespace

Result<std::unique_ptr<Poster>> Poster::open(AsioLoop& loop, const Endpoint& endpoint,
                                             std::size_t connections_kept) {
  BATON_RETURN_IF_ERROR(check_endpoint(endpoint));
  Descriptor sockets(loop.context());
  Descriptor idle(loop.context());
  for (Descriptor* const set : {&sockets, &idle}) {
    const int epoll = ::epoll_create1(EPOLL_CLOEXEC);
    if (epoll < 0)
      return Status(ErrorCode::kInternal, "epoll: " + std::generic_category().message(errno));
    set->assign(epoll);
  }
  return std::unique_ptr<Poster>(std::make_unique<CurlPoster>(loop, endpoint, connections_kept,
                                                              std::move(sockets), std::move(idle)));
}

}  // namespace baton::push
