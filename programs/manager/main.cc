// baton-manager: a task manager, which keeps payloads and serves clients.

#include <string>
#include <utility>

#include "common/daemon/daemon.h"
#include "common/daemon/flags.h"
#include "programs/node/manager_with_door.h"
#include "programs/node/node_door.h"

int main(int argc, char** argv) {
  baton::manager::ManagerOptions options;
  std::uint64_t payload_max = options.payload_bytes_max;
  baton::Address advertise;
  std::uint64_t disk_free_min = 0;
  CLI::Option* disk_free_min_flag = nullptr;

  baton::DaemonSpec spec;
  spec.name = "baton-manager";
  spec.description =
      "A manager of a Baton cluster: it keeps the payloads of tasks and serves producers and "
      "consumers.";
  spec.examples =
      "  baton-manager --listen 127.0.0.1:7101 --center 127.0.0.1:10000 --data /var/lib/baton/a\n"
      "  baton-manager --center 127.0.0.1:10000 --data a --http 127.0.0.1:8080 --drain 5s\n"
      "  baton-manager --config /etc/baton/manager.toml";
  spec.listen_default = options.listen;
  spec.connections_default = options.connections_max;
  spec.http_serves = "the REST API, the page, health and metrics";
  spec.add_flags = [&](CLI::App& app) {
    baton::add_addresses_flag(app, "--center", options.centers, "Addresses of one or more centers")
        ->required();
    app.add_option("--name", options.name,
                   "Name of this manager, fixed at its first start; by default the name in its "
                   "certificate, or else its address")
        ->type_name("NAME");
    baton::add_address_flag(
        app, "--advertise", advertise,
        "Address at which managers and clients reach this manager; by default the --listen address "
        "or, if that is a wildcard, the address that the center sees")
        ->default_str("");
    app.add_option(
           "--zone", options.zone,
           "Rack or availability zone of this manager; the copies of a shard go to different zones")
        ->type_name("NAME");
    baton::add_bytes_flag(app, "--move-rate", options.move_rate,
                          "Bytes per second at which this manager fills a new copy of a shard that "
                          "it leads, in addition to what is written meanwhile; 0 is no limit");
    baton::add_bytes_flag(app, "--payload-max", payload_max,
                          "Largest payload of a task, up to 16MiB");
    disk_free_min_flag =
        baton::add_bytes_flag(app, "--disk-free-min", disk_free_min,
                              "Refuse new tasks when free disk space falls below this; by default "
                              "1GiB, or an eighth of a smaller disk")
            ->default_str("");
    baton::add_count_flag(app, "--surplus-max", options.surplus.allowance,
                          "When the cluster is overloaded, slow producers down to the rate at "
                          "which workers take tasks plus this many tasks per second");
    baton::add_election_timeout_flag(
        app, options.election_timeout,
        "With three copies: replace a shard's leader that has been silent for this long");
    app.add_flag(
        "--trust-tail", options.trust_tail,
        "Let this manager's copies vote even though their newest log entries may be missing, which "
        "can lose data. Use it for one start only, when another voter is permanently lost");
  };
  spec.prepare = [&](const baton::DaemonFlags& flags) -> baton::Status {
    options.name = flags.certified_name.value_or(options.name);
    options.listen = flags.listen;
    if (!advertise.host.empty()) options.advertise = advertise;
    if (disk_free_min_flag->count() > 0) options.disk_free_min = disk_free_min;
    options.data = flags.data;
    options.anonymous = flags.anonymous;
    options.connections_max = flags.connections_max;
    options.handshakes_max = flags.handshakes_max;
    options.payload_bytes_max = static_cast<std::size_t>(payload_max);
    if (!options.name.empty()) BATON_RETURN_IF_ERROR(baton::validate_manager_name(options.name));
    BATON_RETURN_IF_ERROR(baton::manager::check_manager_options(options));
    return baton::node::check_door(flags.door);
  };
  spec.open = [&](baton::NodeContext context, const baton::DaemonFlags& flags,
                  std::function<void(const baton::Status&)> on_failed) {
    return baton::node::open_manager(context, options, flags.door, flags.amqp,
                                     std::move(on_failed));
  };
  return baton::run_daemon(argc, argv, spec);
}
