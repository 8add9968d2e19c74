#include "programs/node/node_door.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/net/tls/tls.h"
#include "gateway/asio_port.h"
#include "gateway/http/guard.h"
#include "programs/node/process_metrics.h"
#include "version.h"

namespace baton::node {
namespace {

constexpr int kNextPortsTried = 100;  // then any free one
// A scrape runs on the node's loop and is slow with very many queues or files. The response of a
// slow scrape is cached for a multiple of the time that it took.
constexpr Duration kSlowScrape = std::chrono::milliseconds(20);
constexpr int kRestAfterSlowScrape = 20;
constexpr Duration kRestMax = std::chrono::seconds(10);

void add_tls_metrics(MetricList& list, Tls& tls, const AccessCounts& refusals, WallTime now) {
  const TlsContext& used = tls.context();
  for (const auto& [file, valid] :
       {std::pair("tls.crt", used.validity()), std::pair("ca.crt", used.authority_validity())}) {
    list.gauge("baton_tls_remaining_seconds",
               "Time until the certificate or one of its issuers expires.",
               static_cast<double>(valid.until.ms - now.ms) / 1000, {{"file", file}});
    list.gauge("baton_tls_lifetime_seconds", "Length of the certificate's validity period.",
               static_cast<double>(valid.until.ms - valid.from.ms) / 1000, {{"file", file}});
  }
  list.gauge("baton_tls_files_refused", "1 while the files in --tls-dir cannot be used, else 0.",
             tls.refuses_files());
  for (const auto& [result, count] : {std::pair("ok", tls.counts.handshakes),
                                      std::pair("failed", tls.counts.handshakes_failed)}) {
    list.counter("baton_tls_handshakes_total", "TLS handshakes, incoming and outgoing.", count,
                 {{"result", result}});
  }
  list.counter("baton_unauthenticated_total",
               "Connections and HTTP requests refused because they lacked TLS or a valid log-in.",
               tls.counts.callers_refused + refusals.unauthenticated);
  list.counter("baton_denied_total", "Requests refused because the user lacked a right.",
               refusals.denied);
  list.counter("baton_tls_plain_total", "Plain connections that --tls-optional allowed.",
               tls.counts.plain_admitted);
  list.gauge("baton_tls_plain_connections", "Open connections without TLS.", tls.counts.plain_open);
}

}  // namespace

Status check_door(const std::optional<DoorFlags>& flags) {
  return flags ? http::Guard::make(flags->names, flags->origins).status() : Status();
}

std::string status_of(const std::string& role, const std::vector<http::ReadyCheck>& checks) {
  for (const http::ReadyCheck& check : checks) {
    if (!check.problem.empty()) return "not ready: " + check.name + ": " + check.problem;
  }
  return "ready: " + role;
}

NodeDoor::NodeDoor(const DoorFlags& flags, NodeBehind node)
    : loop_(*flags.loop), node_(std::move(node)), tls_(flags.tls), started_(loop_.wall_now()) {}

Result<std::unique_ptr<NodeDoor>> NodeDoor::open(Logger& logger, const DoorFlags& flags,
                                                 NodeBehind node, RunningNode& running) {
  std::unique_ptr<NodeDoor> door(new NodeDoor(flags, std::move(node)));
  BATON_RETURN_IF_ERROR(door->open_door(logger, flags));
  BATON_RETURN_IF_ERROR(door->listen(logger, flags));
  door->join(running);
  return door;
}

Status NodeDoor::open_door(Logger& logger, const DoorFlags& flags) {
  http::DoorOptions options{.names = flags.names,
                            .origins = flags.origins,
                            .connections_max = flags.connections_max,
                            // The other spare sockets are for accepting and closing.
                            .extra_connections_max = std::max<std::size_t>(
                                1, (flags.sockets_max - flags.connections_max) / 2),
                            .checks = [this] { return checks(); },
                            .metrics = [this] { return scrape(); },
                            .manager = node_.manager};
  if (node_.gate.has_auth()) options.gate = &node_.gate;
  if (node_.manager) options.worker = &worker_.emplace(*flags.loop, "http");
  BATON_ASSIGN_OR_RETURN(door_, http::Door::open(loop_, logger, std::move(options)));
  return {};
}

Status NodeDoor::listen(Logger& logger, const DoorFlags& flags) {
  const auto accept = [this](std::shared_ptr<ByteStream> stream) {
    door_->accept(std::move(stream));
  };
  Address address = flags.listen;
  for (int tried = 1;; ++tried) {
    auto port = open_port(*flags.loop, logger, address, flags.sockets_max, flags.tls, accept);
    if (port.ok()) {
      port_ = std::move(port).value();
      return {};
    }
    if (!flags.or_next_port || address.port == 0) {
      return port.status().with_prefix("--http: ");
    }
    address.port = static_cast<std::uint16_t>(tried < kNextPortsTried ? address.port + 1 : 0);
  }
}

void NodeDoor::join(RunningNode& running) {
  running.http = port_->address();
  running.announce_drain = [this, tell_node = std::move(running.announce_drain)] {
    if (tell_node) tell_node();
    draining_ = true;
    door_->announce_drain();
  };
  // The door is a client of its node, and needs it for its last answers.
  running.drain = [this, drain_node = std::move(running.drain)](const Closure& done) {
    port_.reset();
    door_->close([drain_node, done] { drain_node(done); });
  };
}

std::vector<http::ReadyCheck> NodeDoor::checks() const {
  std::vector<http::ReadyCheck> checks = node_.checks();
  if (!tls_) return checks;
  // Probes come in plain, and the links that are open stay open, so no other check would notice.
  checks.push_back({"certificate", tls_->context().problem_at(loop_.wall_now())});
  return checks;
}

std::string NodeDoor::scrape() {
  const MonoTime began = loop_.now();
  if (began < scrape_again_at_) return scraped_;
  MetricList list;
  node_.add_metrics(list);
  add_own_metrics(list);
  if (tls_) add_tls_metrics(list, *tls_, node_.refusals(), loop_.wall_now());
  add_store_metrics(list, node_.data);
  add_process_metrics(list, started_);
  scraped_ = list.text();
  const Duration took = loop_.now() - began;
  if (took > kSlowScrape) {
    scrape_again_at_ = loop_.now() + std::min(took * kRestAfterSlowScrape, kRestMax);
  }
  return scraped_;
}

void NodeDoor::add_own_metrics(MetricList& list) const {
  list.gauge("baton_build_info", "Always 1. The labels give role, version and commit.", 1,
             {{"role", node_.role}, {"version", kVersion}, {"commit", kCommit}});
  const auto add_check = [&list](const std::string& name, bool passes) {
    list.gauge("baton_ready", "1 while this check of /readyz passes.", passes, {{"check", name}});
  };
  const std::vector<http::ReadyCheck> of_node = checks();
  if (std::ranges::count(of_node, "draining", &http::ReadyCheck::name) == 0)
    add_check("draining", !draining_);
  for (const http::ReadyCheck& check : of_node) add_check(check.name, check.problem.empty());
  const http::DoorCounts counts = door_->counts();
  list.gauge("baton_http_connections", "Open HTTP connections.", counts.connections);
  for (std::size_t i = 0; i < std::size(counts.responses); ++i) {
    list.counter("baton_http_responses_total", "HTTP responses, by the class of their status.",
                 counts.responses[i], {{"code", std::to_string(i + 1) + "xx"}});
  }
}

}  // namespace baton::node
