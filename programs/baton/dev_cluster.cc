#include "programs/baton/dev_cluster.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include <leveldb/env.h>

#include "programs/node/center_with_door.h"
#include "programs/node/manager_with_door.h"

namespace baton::commands {
namespace {

// Warn if a node can accept fewer connections than this, since clients may be turned away.
constexpr std::size_t kConnectionsExpected = 100;
constexpr std::uint16_t kHttpPort = 8080;
constexpr std::uint16_t kCenterHttpPort = 8180;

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

LogOptions log_options(const std::string& name, LogLevel level) {
  LogOptions options;
  options.component = name;
  options.level = level;
  return options;
}

Status named(const std::string& name, const Status& status) {
  return {status.code(), name + ": " + status.message()};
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
      commits(loop, "commits"),
      upkeep(loop, "upkeep"),
      transport(loop, logger) {}

DevCluster::~DevCluster() = default;

NodeContext DevCluster::context_of(Part& part) {
  return {loop_,         part.worker, part.transport, *leveldb::Env::Default(),     part.logger,
          system_seed(), nullptr,     system_boot(),  {&part.commits, &part.upkeep}};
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

Result<std::unique_ptr<DevCluster>> DevCluster::open(AsioLoop& loop, const DevOptions& options,
                                                     std::function<void(const Status&)> on_failed) {
  const FileBudget files =
      claim_files(options.managers + 1, manager::ManagerOptions().connections_max,
                  options.serves_http ? DoorFlags().connections_max : 0);
  std::unique_ptr<DevCluster> cluster(new DevCluster(loop, files));
  std::error_code error;
  std::filesystem::create_directories(options.data, error);
  if (error)
    return Status(ErrorCode::kInvalidArgument,
                  "cannot create " + options.data + ": " + error.message());
  BATON_RETURN_IF_ERROR(cluster->open_center(options, on_failed));
  for (std::size_t number = 1; number <= options.managers; ++number) {
    BATON_RETURN_IF_ERROR(cluster->open_manager(options, number, on_failed));
  }
  return cluster;
}

Status DevCluster::open_center(const DevOptions& options,
                               const std::function<void(const Status&)>& on_failed) {
  center_ = make_part("center", options.log_level);
  if (files_.connections < kConnectionsExpected) {
    warn_of_few_files(files_, kConnectionsExpected, center_->logger);
  }
  center::CenterOptions center;
  center.connections_max = std::min(center.connections_max, files_.connections);
  center.handshakes_max = files_.handshakes;
  center.listen.port = options.center_port;
  center.data = options.data + "/center";
  std::optional<DoorFlags> door;
  if (options.serves_http)
    door = door_at(center_http_of(options), /*or_next_port=*/true, /*eighths=*/1);
  auto opened = node::open_center(context_of(*center_), center, door, on_failed);
  if (!opened.ok()) return named("center", opened.status());
  center_->node = std::move(opened).value();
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
  manager.centers = {center()};
  manager.data = options.data + "/" + name;
  manager.name_default = std::string(1, static_cast<char>('A' + number - 1));
  std::optional<DoorFlags> door;
  if (options.serves_http && number == 1) {
    door = door_at(manager_http_of(options),
                   /*or_next_port=*/!options.http, /*eighths=*/7);
  }
  auto opened = node::open_manager(context_of(*part), manager, door, on_failed);
  if (!opened.ok()) return named(name, opened.status());
  part->node = std::move(opened).value();
  managers_.push_back(std::move(part));
  return {};
}

std::vector<Address> DevCluster::managers() const {
  std::vector<Address> addresses;
  for (const auto& part : managers_) addresses.push_back(part->node.address);
  return addresses;
}

void DevCluster::drain(std::function<void()> done) { drain_manager(0, std::move(done)); }

void DevCluster::drain_manager(std::size_t at, std::function<void()> done) {
  if (at == managers_.size()) {
    center_->node.drain(std::move(done));
    return;
  }
  managers_[at]->node.drain([this, at, done = std::move(done)] { drain_manager(at + 1, done); });
}

}  // namespace baton::commands
