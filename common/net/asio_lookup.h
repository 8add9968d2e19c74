// AsioLookup resolves host names, each on its own thread.
//
// getaddrinfo blocks while name servers are silent and cannot be cancelled, so these threads are
// never joined. Callers time out on their own, a slow name does not delay others, and answers that
// arrive after the transport is destroyed are dropped.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/net/asio_loop.h"

namespace baton {

// The numeric addresses of one host name.
using HostAddresses = std::vector<std::string>;

// Removes duplicates and interleaves IPv6 and IPv4, starting with the first address's family. If
// one family is broken, the second attempt already uses the other.
HostAddresses in_turns(const HostAddresses& addresses);

class AsioLookup : public std::enable_shared_from_this<AsioLookup> {
 public:
  // See AsioTransportOptions::lookup. retry_later means that no name server has answered.
  using Source = std::function<Result<HostAddresses>(const std::string& host)>;
  using Done = std::function<void(const Result<HostAddresses>&)>;

  // The limit on concurrent lookups. Further names wait for a free slot.
  static constexpr std::size_t kThreadsMax = 32;

  // An empty `source` selects the system resolver. `loop` must stay alive until close().
  AsioLookup(AsioLoop& loop, Source source, std::optional<Duration> recall_after = {});
  // Discards the results of lookups that are still running.
  void close();

  // Posts the addresses to `done`, unless `asker` has expired by then. Concurrent requests for a
  // name share one lookup. The list starts with the address last passed to connected(). After
  // ended() it starts with the following one, so that a daemon that accepts connections but is
  // unusable does not hide the others.
  void find(const std::string& host, std::weak_ptr<void> asker, Done done);
  void connected(const std::string& host, const std::string& address);
  void ended(const std::string& host, const std::string& address);

 private:
  struct Mailbox;
  struct Asker {
    std::weak_ptr<void> who;
    Done done;
  };
  struct Name {
    bool running = false;
    std::vector<Asker> askers;
    // An answer that arrived after all askers gave up, kept for the next one. Otherwise a lookup
    // that is slower than the connect timeout could never succeed.
    std::optional<Result<HostAddresses>> late;
    MonoTime late_at{};
  };

  struct Connected {
    std::string address;
    bool ended = false;
  };

  void start_waiting();
  void start(const std::string& host, Name& name);
  void looked_up(const std::string& host, Result<HostAddresses> addresses);
  void answered(const std::string& host, const Result<HostAddresses>& addresses);
  void recall(const std::string& host);
  [[nodiscard]] Result<HostAddresses> ordered(const std::string& host,
                                              const Result<HostAddresses>& addresses) const;
  void forget();

  AsioLoop& loop_;
  const Source source_;
  const std::optional<Duration> recall_after_;
  const std::shared_ptr<Mailbox> mailbox_;
  std::map<std::string, Name> names_;  // pending lookups and late answers
  std::size_t running_ = 0;
  std::map<std::string, Connected> connected_;       // by name
  std::map<std::string, HostAddresses> last_found_;  // only with recall_after_
};

}  // namespace baton
