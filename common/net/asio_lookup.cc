#include "common/net/asio_lookup.h"

#include <algorithm>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

#include <netdb.h>
#include <sys/socket.h>

namespace baton {
namespace {

constexpr Duration kLateAnswerKept = std::chrono::seconds(30);
constexpr std::size_t kRememberedMax = 1024;  // names

Result<HostAddresses> ask_system(const std::string& host) {
  addrinfo wanted{};
  wanted.ai_family = AF_UNSPEC;
  wanted.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = ::getaddrinfo(host.c_str(), nullptr, &wanted, &found);
  // With some modules in nsswitch.conf, a silent name server gives EAI_SYSTEM and not EAI_AGAIN.
  const bool is_unknown = error == EAI_NONAME || error == EAI_NODATA;
  if (error != 0)
    return Status(is_unknown ? ErrorCode::kUnavailable : ErrorCode::kRetryLater,
                  ::gai_strerror(error));
  const std::unique_ptr<addrinfo, void (*)(addrinfo*)> owned(found, ::freeaddrinfo);
  HostAddresses addresses;
  for (const addrinfo* at = found; at != nullptr; at = at->ai_next) {
    char text[NI_MAXHOST];
    const bool numeric = ::getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof text, nullptr, 0,
                                       NI_NUMERICHOST) == 0;
    if (numeric) addresses.emplace_back(text);
  }
  if (addresses.empty()) return Status(ErrorCode::kUnavailable, "the name has no address");
  return addresses;
}

bool is_ipv6(const std::string& address) { return address.find(':') != std::string::npos; }

}  // namespace

HostAddresses in_turns(const HostAddresses& addresses) {
  HostAddresses kinds[2];  // the family of the first address, then the other family
  for (const std::string& address : addresses) {
    HostAddresses& kind = kinds[is_ipv6(address) == is_ipv6(addresses.front()) ? 0 : 1];
    if (std::ranges::find(kind, address) == kind.end()) kind.push_back(address);
  }
  HostAddresses turns;
  for (std::size_t i = 0; i < std::max(kinds[0].size(), kinds[1].size()); ++i) {
    for (const HostAddresses& kind : kinds) {
      if (i < kind.size()) turns.push_back(kind[i]);
    }
  }
  return turns;
}

// Lets lookup threads post to the loop until close() is called.
struct AsioLookup::Mailbox {
  std::mutex mutex;
  AsioLoop* loop;  // guarded by mutex; null after close()

  explicit Mailbox(AsioLoop& in) : loop(&in) {}
  void post(Closure closure) {
    const std::lock_guard lock(mutex);
    if (loop != nullptr) loop->post(std::move(closure));
  }
};

AsioLookup::AsioLookup(AsioLoop& loop, Source source, std::optional<Duration> recall_after)
    : loop_(loop),
      source_(source ? std::move(source) : ask_system),
      recall_after_(recall_after),
      mailbox_(std::make_shared<Mailbox>(loop)) {}

void AsioLookup::close() {
  const std::lock_guard lock(mailbox_->mutex);
  mailbox_->loop = nullptr;
}

void AsioLookup::find(const std::string& host, std::weak_ptr<void> asker, Done done) {
  forget();
  Name& name = names_[host];
  name.askers.push_back({std::move(asker), std::move(done)});
  if (name.late) {
    loop_.post([self = shared_from_this(), host, late = *std::exchange(name.late, {})] {
      self->answered(host, late);
    });
  } else {
    start_waiting();
    if (!recall_after_ || !last_found_.contains(host)) return;
    loop_.call_after(*recall_after_, [weak = weak_from_this(), host] {
      if (const auto self = weak.lock()) self->recall(host);
    });
  }
}

void AsioLookup::recall(const std::string& host) {
  const auto name = names_.find(host);
  const auto last = last_found_.find(host);
  if (name != names_.end() && !name->second.askers.empty() && last != last_found_.end())
    answered(host, last->second);
}

void AsioLookup::connected(const std::string& host, const std::string& address) {
  if (connected_.size() >= kRememberedMax) connected_.clear();
  connected_.insert_or_assign(host, Connected{address});
}

void AsioLookup::ended(const std::string& host, const std::string& address) {
  const auto last = connected_.find(host);
  if (last != connected_.end() && last->second.address == address) last->second.ended = true;
}

// Drops expired askers, stale answers and unused names.
void AsioLookup::forget() {
  const MonoTime now = loop_.now();
  for (auto& [host, name] : names_) {
    std::erase_if(name.askers, [](const Asker& asker) { return asker.who.expired(); });
    if (name.late && now >= name.late_at + kLateAnswerKept) name.late.reset();
  }
  std::erase_if(names_, [](const auto& entry) {
    const Name& name = entry.second;
    return !name.running && !name.late && name.askers.empty();
  });
}

void AsioLookup::start_waiting() {
  for (auto& [host, name] : names_) {
    if (running_ >= kThreadsMax) return;
    if (!name.running && !name.late && !name.askers.empty()) start(host, name);
  }
}

void AsioLookup::start(const std::string& host, Name& name) {
  name.running = true;
  ++running_;
  const auto tell = [weak = weak_from_this(), host](const Result<HostAddresses>& addresses) {
    return [weak, host, addresses] {
      const auto self = weak.lock();
      if (!self) return;
      self->names_.at(host).running = false;
      --self->running_;
      self->looked_up(host, addresses);
    };
  };
  try {
    std::thread([mailbox = mailbox_, source = source_, host, tell] {
      mailbox->post(tell(source(host)));
    }).detach();
  } catch (const std::system_error& error) {
    loop_.post(tell(Status(ErrorCode::kUnavailable, error.what())));
  }
}

void AsioLookup::looked_up(const std::string& host, Result<HostAddresses> addresses) {
  if (addresses.ok()) {
    if (last_found_.size() >= kRememberedMax) last_found_.clear();
    if (recall_after_) last_found_.insert_or_assign(host, addresses.value());
  } else if (addresses.status().code() != ErrorCode::kRetryLater) {
    last_found_.erase(host);
  } else if (const auto last = last_found_.find(host); last != last_found_.end()) {
    addresses = last->second;
  } else {
    addresses = Status(ErrorCode::kUnavailable, addresses.status().message());
  }
  answered(host, addresses);
}

void AsioLookup::answered(const std::string& host, const Result<HostAddresses>& addresses) {
  Name& name = names_[host];
  bool heard = false;
  for (const Asker& asker : std::exchange(name.askers, {})) {
    const auto who = asker.who.lock();
    if (!who) continue;
    heard = true;
    asker.done(ordered(host, addresses));
  }
  if (!heard) {
    name.late = addresses;
    name.late_at = loop_.now();
  }
  forget();
  start_waiting();
}

Result<HostAddresses> AsioLookup::ordered(const std::string& host,
                                          const Result<HostAddresses>& addresses) const {
  if (!addresses.ok()) return addresses;
  HostAddresses turns = in_turns(addresses.value());
  const auto last = connected_.find(host);
  if (last == connected_.end()) return turns;
  const auto at = std::ranges::find(turns, last->second.address);
  if (at == turns.end()) return turns;
  std::rotate(turns.begin(), last->second.ended ? at + 1 : at, turns.end());
  return turns;
}

}  // namespace baton
