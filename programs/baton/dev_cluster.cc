#include "programs/baton/dev_cluster.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <tuple>
#include <utility>

#include <leveldb/env.h>

#include "common/net/removal.h"
#include "programs/node/center_with_door.h"

namespace baton::commands {
namespace {

// Warn if a node can accept fewer connections than this, since clients may be turned away.
constexpr std::size_t kConnectionsExpected = 100;
constexpr std::uint16_t kHttpPort = 8080;
constexpr std::uint16_t kCenterHttpPort = 8180;

bool has_amqp(const DevOptions& options) { return !options.amqp.listen.host.empty(); }

Address manager_http_of(const DevOptions& options) {
  return options.http.value_or(
      Address{"127.0.0.1", options.center_port == 0 ? std::uint16_t{0} : kHttpPort});
}

// The center's door uses the same host as the manager's. It takes any free port if the center or
// the manager's door does, or if the two would collide.
Address center_http_of(const DevOptions& options) {
  const Address other = manager_http_of(options);
  const bool any_port =
      options.center_port == 0 || other.port == 0 || other.port == kCenterHttpPort;
  return {other.host, any_port ? std::uint16_t{0} : kCenterHttpPort};
}

std::uint16_t port_of_center(const DevOptions& options, std::size_t number) {
  if (options.center_port == 0 || number == 1) return options.center_port;
  const bool before_managers = options.manager_port == options.center_port + 1;
  return static_cast<std::uint16_t>(options.center_port + number - 1 +
                                    (before_managers ? options.managers : 0));
}

std::string folder_of_center(const DevOptions& options, std::size_t number) {
  return options.data + (options.centers == 1 ? "/center" : "/center-" + std::to_string(number));
}

Status check_number_of_centers(const DevOptions& options) {
  std::error_code error;
  std::size_t found = 0;
  // The folder of a removed center may have been deleted.
  for (const std::size_t number : {1U, 2U, 3U, 4U, 5U}) {
    if (std::filesystem::exists(options.data + "/center-" + std::to_string(number), error))
      found = number <= 3 ? 3 : 5;
  }
  if (found == 0 && std::filesystem::exists(options.data + "/center", error)) found = 1;
  // A first start may have ended before it had made all folders.
  const bool has_served = std::filesystem::exists(options.data + "/manager-1", error);
  if (found == 0 || found == options.centers || !has_served) return {};
  return {ErrorCode::kInvalidArgument,
          options.data + " was made with --centers " + std::to_string(found)};
}

LogOptions log_options(const std::string& name, LogLevel level) {
  LogOptions options;
  options.component = name;
  options.level = level;
  return options;
}

Status named(const std::string& name, const Status& status) {
  return status.with_prefix(name + ": ");
}

}  // namespace

std::unique_ptr<DevCluster::Part> DevCluster::make_part(const std::string& name, LogLevel level) {
  auto part = std::make_unique<Part>(loop_, name, level);
  part->transport.set_sockets_max(files_.sockets);
  return part;
}

DevCluster::Part::Part(AsioLoop& loop, const std::string& name, LogLevel level)
    : logger(log_options(name, level)),
      worker(loop, name),
      log_threads(loop),
      transport(loop, logger) {}

DevCluster::~DevCluster() = default;

NodeContext DevCluster::context_of(Part& part) {
  return {loop_,         part.worker, part.transport, *leveldb::Env::Default(),  part.logger,
          system_seed(), nullptr,     system_boot(),  part.log_threads.workers()};
}

DoorFlags DevCluster::door_at(const Address& address, bool or_next_port,
                              std::size_t eighths) const {
  DoorFlags door;
  door.listen = address;
  door.or_next_port = or_next_port;
  door.connections_max = std::max<std::size_t>(1, files_.door_connections * eighths / 8);
  door.sockets_max = std::max(door.connections_max + 1, files_.door_sockets * eighths / 8);
  door.loop = &loop_;
  return door;
}

Result<std::unique_ptr<DevCluster>> DevCluster::open(
    AsioLoop& loop, const DevOptions& options,
    const std::function<void(const Status&)>& on_failed) {
  const FileBudget files =
      claim_files(options.managers + options.centers, manager::ManagerOptions().connections_max,
                  options.serves_http || has_amqp(options) ? DoorFlags().connections_max : 0);
  std::unique_ptr<DevCluster> cluster(new DevCluster(loop, files));
  std::error_code error;
  std::filesystem::create_directories(options.data, error);
  if (error)
    return Status(ErrorCode::kInvalidArgument,
                  "cannot create " + options.data + ": " + error.message());
  BATON_RETURN_IF_ERROR(cluster->open_centers(options, on_failed));
  for (std::size_t number = 1; number <= options.managers; ++number) {
    BATON_RETURN_IF_ERROR(cluster->open_manager(options, number, on_failed));
  }
  return cluster;
}

Status DevCluster::open_centers(const DevOptions& options,
                                const std::function<void(const Status&)>& on_failed) {
  BATON_RETURN_IF_ERROR(check_number_of_centers(options));
  const bool alone = options.centers == 1;
  center::CenterOptions center;
  center.connections_max = std::min(center.connections_max, files_.connections);
  center.handshakes_max = files_.handshakes;
  center.replicas = options.replicas;
  if (options.memory_max != 0) center.memory_max = options.memory_max;
  // Each must know all addresses, so free ports are taken now, and held until their center listens.
  std::vector<std::unique_ptr<Listener>> held;
  for (std::size_t number = 1; number <= options.centers; ++number) {
    const std::string name = alone ? center.name : "c" + std::to_string(number);
    centers_.push_back(make_part(name, options.log_level));
    center.listen.port = port_of_center(options, number);
    if (alone) break;
    auto port = centers_.back()->transport.listen(center.listen, [](const ConnectionPtr&) {});
    if (!port.ok()) return named(name, port.status());
    center.peers[name] = held.emplace_back(std::move(port).value())->address();
  }
  if (files_.connections < kConnectionsExpected)
    warn_of_few_files(files_, kConnectionsExpected, centers_.front()->logger);

  for (std::size_t at = 0; at < options.centers; ++at) {
    if (!alone) {
      std::tie(center.name, center.listen) =
          *std::next(center.peers.begin(), static_cast<std::ptrdiff_t>(at));
      held[at].reset();
    }
    center.data = folder_of_center(options, at + 1);
    std::optional<DoorFlags> door;
    if (options.serves_http)
      door = door_at(center_http_of(options), /*or_next_port=*/true, /*eighths=*/1);
    const auto on_center_failed = [part = centers_[at].get(), on_failed](const Status& why) {
      if (why.cause() != ErrorCause::kRemoved) return on_failed(why);
      part->logger.warn("the node cannot go on", {kv("reason", why)});
      RunningNode gone{nullptr, part->node.address, [](const Closure& done) { done(); }};
      std::swap(part->node, gone);  // `gone` now owns this lambda, so nothing may follow.
    };
    auto opened = node::open_center(context_of(*centers_[at]), center, door, on_center_failed);
    if (!opened.ok()) return named(center.name, opened.status());
    centers_[at]->node = std::move(opened).value();
  }
  return {};
}

Status DevCluster::open_manager(const DevOptions& options, std::size_t number,
                                const std::function<void(const Status&)>& on_failed) {
  const std::string name = "manager-" + std::to_string(number);
  auto part = make_part(name, options.log_level);
  manager::ManagerOptions manager;
  manager.connections_max = files_.connections;
  manager.handshakes_max = files_.handshakes;
  manager.listen.port = options.manager_port == 0
                            ? std::uint16_t{0}
                            : static_cast<std::uint16_t>(options.manager_port + number - 1);
  manager.payload_bytes_max = static_cast<std::size_t>(options.payload_bytes_max);
  manager.centers = centers();
  manager.data = options.data + "/" + name;
  manager.name_default = std::string(1, static_cast<char>('A' + number - 1));
  const std::size_t eighths = (8 - options.centers) / (has_amqp(options) ? 2 : 1);
  std::optional<DoorFlags> door;
  if (options.serves_http && number == 1)
    door = door_at(manager_http_of(options), /*or_next_port=*/!options.http, eighths);
  std::optional<AmqpFlags> amqp;
  if (has_amqp(options) && number == 1) {
    const DoorFlags share = door_at(options.amqp.listen, /*or_next_port=*/false, eighths);
    amqp = {
        share.listen, options.amqp.vhosts, share.connections_max, share.sockets_max, &loop_, {}};
  }
  const auto on_manager_failed = [this, part = part.get(), on_failed](const Status& why) {
    if (why.cause() != ErrorCause::kRemoved && !is_removal(why)) return on_failed(why);
    part->logger.warn("the node cannot go on", {kv("reason", why)});
    loop_.post([part] {
      part->node = {.node = nullptr,
                    .address = part->node.address,
                    .drain = [](const Closure& done) { done(); },
                    .can_store = [] { return true; }};
    });
  };
  auto opened =
      node::open_manager(context_of(*part), manager, door, amqp, on_manager_failed, options.chaos);
  if (!opened.ok()) return named(name, opened.status());
  part->node = std::move(opened).value();
  managers_.push_back(std::move(part));
  return {};
}

std::vector<Address> DevCluster::managers() const {
  std::vector<Address> addresses;
  addresses.reserve(managers_.size());
  for (const auto& part : managers_) addresses.push_back(part->node.address);
  return addresses;
}

std::vector<Address> DevCluster::unready_managers() const {
  std::vector<Address> addresses;
  for (const auto& part : managers_) {
    if (!part->node.can_store()) addresses.push_back(part->node.address);
  }
  return addresses;
}

std::vector<Address> DevCluster::centers() const {
  std::vector<Address> addresses;
  addresses.reserve(centers_.size());
  for (const auto& part : centers_) addresses.push_back(part->node.address);
  return addresses;
}

std::vector<Address> DevCluster::center_doors() const {
  std::vector<Address> addresses;
  for (const auto& part : centers_) {
    if (const std::optional<Address>& door = part->node.http) addresses.push_back(*door);
  }
  return addresses;
}

void DevCluster::drain(std::function<void()> done) { drain_from(0, std::move(done)); }

void DevCluster::drain_from(std::size_t at, std::function<void()> done) {
  if (at == managers_.size() + centers_.size()) return done();
  const Part& part = at < managers_.size() ? *managers_[at] : *centers_[at - managers_.size()];
  part.node.drain([this, at, done = std::move(done)] { drain_from(at + 1, done); });
}

}  // namespace baton::commands
