// PendingCopies: holds produce requests while the originals of their copies (retry_of) are fetched.
//
// The whole request waits. Each copy then has its original's payload and options, or is listed in
// `refused`.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "manager/service/produce/produce_request.h"
#include "manager/storage/log_store.h"

namespace baton::manager {

class PendingCopies {
 public:
  struct Limits {
    std::size_t requests_max = 64;
    std::size_t bytes_max = std::size_t{64} << 20;  // Fetched payloads of all requests together.
  };
  // Fetches an original and calls the callback later. See TaskCopies::fetch().
  using Fetch = std::function<void(TaskId, Duration, std::function<void(Result<StoredTask>)>)>;
  // Receives a completed request. Its payloads are valid only during the call.
  using Ready = std::function<void(ProduceRequest&)>;

  PendingCopies(Fetch fetch, Ready ready, Limits limits)
      : fetch_(std::move(fetch)), ready_(std::move(ready)), limits_(limits) {}

  [[nodiscard]] bool is_full() const { return copying_.size() >= limits_.requests_max; }
  // REQUIRES: !is_full().
  void add(ProduceRequest request);
  // The requests of this connection will not be passed to `ready`.
  void on_closed(ConnectionId connection);

 private:
  struct Copying {
    ProduceRequest request;
    std::deque<std::string> payloads;  // Owns the bytes behind request.payloads.
    std::size_t next = 0;              // The next item to fetch.
    std::size_t open = 0;              // Fetches in flight, plus one inside fetch_more().
    std::size_t bytes = 0;             // Fetched so far.
    bool closed = false;
  };

  void fetch_more(const std::shared_ptr<Copying>& copying);
  void on_fetched(const std::shared_ptr<Copying>& copying, std::size_t item,
                  Result<StoredTask> task);

  const Fetch fetch_;
  const Ready ready_;
  const Limits limits_;
  std::set<std::shared_ptr<Copying>> copying_;
  std::size_t copying_bytes_ = 0;
};

}  // namespace baton::manager
