// baton-center: the task manager center, which holds the ledger.

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "common/daemon/daemon.h"
#include "common/daemon/flags.h"
#include "programs/node/center_with_door.h"
#include "programs/node/node_door.h"

int main(int argc, char** argv) {
  baton::center::CenterOptions options;
  std::uint64_t disk_free_min = 0;
  std::uint64_t archive_max = 0;
  std::uint64_t memory_max = 0;
  std::uint32_t restored = 0;
  std::size_t named_queues = baton::node::LedgerMetrics::kNamedQueuesDefault;
  std::vector<std::string> peers;
  CLI::Option* disk_free_min_flag = nullptr;
  CLI::Option* archive_max_flag = nullptr;

  baton::DaemonSpec spec;
  spec.name = "baton-center";
  spec.description =
      "The center of a Baton cluster: it records the state of every task, and decides which worker "
      "gets which task.";
  spec.examples =
      "  baton-center --listen 127.0.0.1:10000 --data /var/lib/baton/center\n"
      "  baton-center --name c1 --peers c1=10.0.0.1:10000,c2=10.0.0.2:10000,c3=10.0.0.3:10000 "
      "--replicas 3 --listen 10.0.0.1:10000 --insecure --data /var/lib/baton/center\n"
      "  baton-center --config /etc/baton/center.toml";
  spec.role = baton::Principal::Role::kCenter;
  spec.listen_default = options.listen;
  spec.connections_default = options.connections_max;
  spec.add_flags = [&](CLI::App& app) {
    app.add_option("--name", options.name,
                   "Name of this center; with --tls-dir, the name in its certificate. It can "
                   "change only while the cluster has no other center")
        ->type_name("NAME")
        ->capture_default_str()
        ->check(
            [](const std::string& text) { return baton::validate_center_name(text).message(); });
    baton::add_list_flag(app, "--peers", peers,
                         "All centers, including this one. If all their data directories are "
                         "empty, they create a new cluster")
        ->type_name("NAME=HOST:PORT[,...]");
    baton::add_replicas_flag(app, options.replicas,
                             "Number of managers that store each payload. Applies only when the "
                             "cluster is created; later, use `baton center set`")
        ->capture_default_str();
    baton::add_election_timeout_flag(app, options.election_timeout,
                                     "Replace a leader that has been silent for this long");
    app.add_flag("--trust-tail", options.trust_tail,
                 "Vote even though the newest log entries may be missing, which can lose data. Use "
                 "it for one start only, when another voter is permanently lost");
    disk_free_min_flag =
        baton::add_bytes_flag(app, "--disk-free-min", disk_free_min,
                              "Postpone new tasks when less disk space is free; by default "
                              "1GiB, or an eighth of a smaller disk")
            ->default_str("");
    archive_max_flag =
        baton::add_bytes_flag(app, "--archive-max", archive_max,
                              "Size limit of the history archive, whose oldest part is dropped "
                              "first; by default 4GiB, or a quarter of a smaller disk")
            ->default_str("");
    baton::add_bytes_flag(
        app, "--memory-max", memory_max,
        "Refuse new tasks at 90% of this much memory. The center needs up to three "
        "times as much to catch up; by default, or with 0, it is a third of the "
        "memory of its cgroup or machine")
        ->default_str("");
    baton::add_bytes_flag(
        app, "--snapshot-log-bytes", options.snapshot_log_bytes,
        "Write a snapshot after this much log; smaller values speed up a restart");
    app.add_option(
           "--queues-max", options.queues_max,
           "Refuse new queues once the cluster has this many. Give all centers the same value")
        ->type_name("N")
        ->capture_default_str()
        ->check(CLI::Range(1, 10'000'000));
    app.add_option("--metrics-queues-max", named_queues,
                   "Number of queues that get metrics of their own; the less active ones are added "
                   "up. Give all centers the same value")
        ->type_name("N")
        ->capture_default_str()
        ->check(CLI::Range(0, 10'000));
    app.add_flag("--finalize", options.finalize,
                 "Finish an upgrade once all centers are upgraded, like `baton center finalize`; "
                 "older versions of Baton then refuse the cluster's data");
    app.add_option("--restored", restored,
                   "Start from a backup, or after the other centers are permanently lost. Ends all "
                   "claims, seals all shards and begins generation N. Each restore needs a higher "
                   "N; an N that the ledger has already reached is ignored")
        ->type_name("N")
        ->default_str("")
        ->check(CLI::Range(2U, baton::kGenerationMax.value()));
    app.add_flag("--restored-hold", options.restored_hold,
                 "With --restored, keep all schedules and the retention of topics waiting until "
                 "`baton backup release`");
  };
  spec.prepare = [&](const baton::DaemonFlags& flags) -> baton::Status {
    options.name = flags.certified_name.value_or(options.name);
    BATON_RETURN_IF_ERROR(baton::validate_center_name(options.name));
    BATON_ASSIGN_OR_RETURN(options.peers, baton::center::parse_peers(peers, options.name));
    if (options.restored_hold && restored == 0) {
      return {baton::ErrorCode::kInvalidArgument,
              "--restored-hold needs --restored; a directory from `baton backup restore` is on "
              "hold only if that command had --hold"};
    }
    options.listen = flags.listen;
    options.data = flags.data;
    options.restored = baton::Generation(restored);
    if (disk_free_min_flag->count() > 0) options.disk_free_min = disk_free_min;
    if (archive_max_flag->count() > 0) options.archive_bytes_max = archive_max;
    if (memory_max != 0) options.memory_max = memory_max;
    options.connections_max = flags.connections_max;
    options.handshakes_max = flags.handshakes_max;
    return baton::node::check_door(flags.door);
  };
  spec.open = [&](baton::NodeContext context, const baton::DaemonFlags& flags,
                  std::function<void(const baton::Status&)> on_failed) {
    return baton::node::open_center(context, options, flags.door, std::move(on_failed),
                                    named_queues);
  };
  return baton::run_daemon(argc, argv, spec);
}
