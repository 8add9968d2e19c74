// baton-center: the task manager center, which holds the ledger.

#include <utility>

#include "common/daemon/daemon.h"
#include "common/daemon/flags.h"
#include "programs/node/center_with_door.h"

int main(int argc, char** argv) {
  baton::center::CenterOptions options;
  std::uint64_t disk_free_min = 0;
  std::uint64_t archive_max = 0;
  std::uint32_t restored = 0;
  CLI::Option* disk_free_min_flag = nullptr;
  CLI::Option* archive_max_flag = nullptr;

  baton::DaemonSpec spec;
  spec.name = "baton-center";
  spec.description = "The center of a Baton cluster: it holds the ledger of who may work on what.";
  spec.examples =
      "  baton-center --listen 127.0.0.1:10000 --data /var/lib/baton/center\n"
      "  baton-center --config /etc/baton/center.toml";
  spec.listen_default = options.listen;
  spec.connections_default = options.connections_max;
  spec.add_flags = [&](CLI::App& app) {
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
        app, "--snapshot-log-bytes", options.snapshot_log_bytes,
        "Write a snapshot after this much log; smaller values speed up a restart");
    app.add_flag("--finalize", options.finalize,
                 "Finish an upgrade at start, like `baton center finalize`; older versions of "
                 "Baton then refuse the cluster's data");
    app.add_option("--restored", restored,
                   "The data comes from a backup: end all claims, seal all shards and begin "
                   "generation N, unless the ledger has reached it. Each restore needs a higher N")
        ->type_name("N")
        ->default_str("")
        ->check(CLI::Range(2U, baton::kGenerationMax.value()));
  };
  spec.open = [&](baton::NodeContext context, const baton::DaemonFlags& flags,
                  std::function<void(const baton::Status&)> on_failed)
      -> baton::Result<baton::RunningNode> {
    options.listen = flags.listen;
    options.data = flags.data;
    options.restored = baton::Generation(restored);
    if (disk_free_min_flag->count() > 0) options.disk_free_min = disk_free_min;
    if (archive_max_flag->count() > 0) options.archive_bytes_max = archive_max;
    options.connections_max = flags.connections_max;
    options.handshakes_max = flags.handshakes_max;
    return baton::node::open_center(context, options, flags.door, std::move(on_failed));
  };
  return baton::run_daemon(argc, argv, spec);
}
