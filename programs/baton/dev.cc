// baton dev: runs a center and managers in this process, for local development.

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "agent/exec/temporary_folder.h"
#include "common/base/messages.h"
#include "common/base/status_macros.h"
#include "common/daemon/flags.h"
#include "common/daemon/stderr_logger.h"
#include "programs/baton/chaos/chaos_transport.h"
#include "programs/baton/dev_agents.h"
#include "programs/baton/dev_cluster.h"
#include "programs/baton/kit/program.h"

namespace baton::commands {
namespace {

constexpr Duration kReadyPoll = std::chrono::milliseconds(20);
constexpr int kReadyPollsInSilence = 500;

struct DevFlags {
  DevOptions cluster;
  std::size_t agents = 0;
  int port_base = -1;  // -1 if the flag is not given.
  bool verbose = false;
  bool insecure = false;
  std::optional<ChaosPlan> chaos;
  std::uint64_t chaos_seed = system_seed() % 1'000'000 + 1;
};

std::string joined(const std::vector<Address>& addresses) {
  std::string text;
  for (const Address& address : addresses) text += (text.empty() ? "" : ",") + address.to_string();
  return text;
}

// Returns the URL for a browser on this machine.
std::string url_of(Address address) {
  if (address.is_any()) address.host = "127.0.0.1";
  return "http://" + address.to_string() + "/";
}

void add_door_flags(CLI::App& command, DevFlags& flags) {
  const auto take = [&flags](const std::string& text) {
    flags.cluster.serves_http = text != "off";
    if (!flags.cluster.serves_http) return;
    const Result<Address> address = parse_address(text);
    if (!address.ok()) throw CLI::ValidationError("--http", address.status().message());
    flags.cluster.http = address.value();
  };
  command
      .add_option_function<std::string>("--http", take,
                                        "where to serve the page and the REST API, or off "
                                        "(default: 127.0.0.1:8080, or the next free port)")
      ->type_name("HOST:PORT");
  add_amqp_flags(command, flags.cluster.amqp);
  command.add_flag("--insecure", flags.insecure,
                   "allow an --http or --amqp address that is not loopback");
}

void add_chaos_flags(CLI::App& command, DevFlags& flags) {
  constexpr const char* kDefaultPlan = "delay=50ms,again=5%,cut=1%";
  const auto take = [&flags](const std::string& text) {
    Result<ChaosPlan> plan = ChaosPlan::parse(text);
    if (!plan.ok()) throw CLI::ValidationError("--chaos", plan.status().message());
    flags.chaos = std::move(plan).value();
  };
  CLI::Option* chaos =
      command
          .add_option_function<std::string>(
              "--chaos", take,
              "inject faults to test your workers: delay deliveries (delay), run a percentage of\n"
              "tasks twice (again), and close the connection on a percentage of requests (cut)")
          ->type_name("delay=D,again=P%,cut=P%")
          ->expected(0, 1)
          ->default_str(kDefaultPlan);
  add_count_flag(command, "--chaos-seed", flags.chaos_seed,
                 "repeat an earlier run's seed to affect the same tasks (default: a random seed)")
      ->default_str("")
      ->needs(chaos);
}

class DevCommand {
 public:
  DevCommand(Runtime& runtime, DevFlags flags) : runtime_(runtime), flags_(std::move(flags)) {}

  void start() {
    for (const auto& [address, flag] :
         {std::pair(flags_.cluster.http.value_or(Address()), "--http"),
          std::pair(flags_.cluster.amqp.listen, "--amqp")}) {
      if (address.host.empty()) continue;
      const Status allowed = check_listen_address(address, flags_.insecure, flag);
      if (!allowed.ok()) {
        print_error(allowed.message());
        return runtime_.finish(2);
      }
    }
    if (flags_.cluster.data.empty()) {
      auto made = exec::TemporaryFolder::make("baton-dev-");
      if (!made.ok()) return runtime_.fail(made.status());
      temporary_ = std::move(made).value();
      flags_.cluster.data = temporary_->path();
    }
    if (flags_.chaos) {
      chaos_.emplace(runtime_.loop(), *flags_.chaos, flags_.chaos_seed);
      flags_.cluster.chaos = {std::bind_front(with_chaos, std::ref(*chaos_)), chaos_->plan.text};
    }
    auto opened = DevCluster::open(runtime_.loop(), flags_.cluster, [this](const Status& status) {
      print_error(status);
      runtime_.finish(1);
    });
    if (!opened.ok()) {
      print_error(opened.status().message());
      return runtime_.finish(1);
    }
    cluster_ = std::move(opened).value();
    if (const Status started = start_agents(); !started.ok()) {
      print_error(started.message());
      return runtime_.finish(1);
    }
    runtime_.set_on_interrupt([this](int) { stop(); });
    await_managers(0);
  }

 private:
  // A manager takes no task before it has registered, and before its shard has all its copies.
  void await_managers(std::int64_t polls) {
    const std::vector<Address> unready = cluster_->unready_managers();
    if (unready.empty()) return say_how_to_talk();
    if (polls == kReadyPollsInSilence) {
      print_message("waiting for the shards of " + joined(unready) +
                    "; see `baton shard ls --manager " + unready.front().to_string() + "`");
    }
    poll_ = runtime_.loop().call_after(kReadyPoll, [this, polls] { await_managers(polls + 1); });
  }

  Status start_agents() {
    if (flags_.agents > 0) agents_ = std::make_unique<DevAgents>(runtime_.loop());
    const std::vector<Address> managers = cluster_->managers();
    const char* level = flags_.cluster.log_level == LogLevel::kInfo ? "info" : "warn";
    for (std::size_t number = 1; number <= flags_.agents; ++number) {
      const std::string name = "worker-" + std::to_string(number);
      // One each, to spread them: the managers end together anyway.
      const Address& manager = managers[(number - 1) % managers.size()];
      const std::vector<std::string> flags{"--manager",   manager.to_string(),
                                           "--work-dir",  flags_.cluster.data + "/" + name,
                                           "--log-level", level};
      BATON_RETURN_IF_ERROR(agents_->start(name, flags));
    }
    return {};
  }

  void say_how_to_talk() {
    const std::string managers = joined(cluster_->managers());
    runtime_.out().write_line("BATON_MANAGER=" + managers);
    runtime_.out().flush();
    print_message(std::string("Baton runs: center") + (flags_.cluster.centers > 1 ? "s " : " ") +
                  joined(cluster_->centers()) + ", managers " + managers);
    if (const auto door = cluster_->http()) print_message("Page and REST API: " + url_of(*door));
    if (const auto door = cluster_->amqp())
      print_message("AMQP: amqp://guest:guest@" + door->to_string() + "/");
    for (const Address& door : cluster_->center_doors()) {
      print_message(std::string("Metrics of the cluster") +
                    (flags_.cluster.centers > 1 ? ", if this center leads: " : ": ") +
                    url_of(door) + "metrics");
    }
    if (agents_)
      print_message("Workers for the queue `default`: " + std::to_string(flags_.agents) +
                    ". They run any script that is sent to them, as you.");
    if (chaos_)
      print_message("Chaos: " + chaos_->plan.text + " with --chaos-seed " +
                    std::to_string(chaos_->seed) + ". The affected tasks are listed on exit.");
    print_message("Data: " + flags_.cluster.data + (temporary_ ? " (removed at the end)" : "") +
                  ". Ctrl-C stops it.");
    const bool usual = cluster_->managers().front().port == kManagerPortDefault;
    const std::string prefix = usual ? "" : "BATON_MANAGER=" + managers + " ";
    print_message("In another terminal:");
    print_message("  seq 10 | " + prefix + "baton produce -q demo");
    print_message("  " + prefix + "baton consume -q demo --wait 2s");
  }

  void stop() {
    print_message("stopping");
    runtime_.loop().cancel(poll_);
    const auto drain = [this] { cluster_->drain([this] { runtime_.finish(0); }); };
    const auto report = [this, drain] {
      if (chaos_) chaos_client_ = runtime_.make_client({cluster_->managers().front().to_string()});
      chaos_client_ ? chaos_->report(chaos_client_->admin(), drain) : drain();
    };
    if (chaos_) chaos_->calm();
    agents_ ? agents_->stop(report) : report();
  }

  Runtime& runtime_;
  DevFlags flags_;
  std::unique_ptr<exec::TemporaryFolder> temporary_;
  std::optional<Chaos> chaos_;
  std::unique_ptr<DevCluster> cluster_;
  std::unique_ptr<client::Client> chaos_client_;
  std::unique_ptr<DevAgents> agents_;  // Null without --agents.
  Loop::TimerId poll_ = 0;
};

}  // namespace

void add_dev(Program& program) {
  auto flags = std::make_shared<DevFlags>();
  CLI::App& command = program.add_command(
      program.app(),
      {.name = "dev",
       .summary = "Run a center and managers in this process, on loopback, for local development.",
       .examples = "  baton dev                              center 10000, managers 7101 to 7103, "
                   "data thrown away\n"
                   "  baton dev --agents 3                   with workers for the queue `default`\n"
                   "  baton dev --centers 3 --replicas 3     with three copies of everything\n"
                   "  baton dev --chaos 'delay=50ms,again=2%,cut=1%'\n"
                   "  baton dev --data ~/baton --managers 1  keeps its data\n"
                   "  baton dev --port-base 0                any free ports; prints "
                   "BATON_MANAGER=... on stdout",
       .formats = {},
       .talks_to_cluster = false},
      [flags](CommonOptions common) {
        if (flags->cluster.managers < flags->cluster.replicas)
          return usage_error("dev", "--replicas 3 needs at least three managers");
        if (const std::uint64_t most = flags->cluster.payload_bytes_max;
            most == 0 || most > kPayloadBytesHardMax)
          return usage_error("dev", "--payload-max: 1 byte to 16MiB");
        flags->cluster.log_level =
            flags->verbose || common.verbose ? LogLevel::kInfo : LogLevel::kWarn;
        if (flags->port_base >= 0) {
          flags->cluster.center_port = static_cast<std::uint16_t>(flags->port_base);
          flags->cluster.manager_port =
              static_cast<std::uint16_t>(flags->port_base == 0 ? 0 : flags->port_base + 1);
        }
        leave_no_zombies();
        ::unsetenv(kTlsDirEnvironment);  // Its agents talk to this cluster, which has no TLS.
        common.tls_dir = common.secret_file = "";
        never_wait_for_stderr();
        Runtime runtime(std::move(common));
        DevCommand dev(runtime, *flags);
        return runtime.run([&] { dev.start(); });
      });
  command.add_option("--centers", flags->cluster.centers, "number of centers")
      ->type_name("1|3|5")
      ->check(CLI::IsMember({1, 3, 5}).description(""))
      ->capture_default_str();
  command.add_option("--managers", flags->cluster.managers, "number of managers")
      ->check(CLI::Range(1, 16))
      ->capture_default_str();
  add_replicas_flag(command, flags->cluster.replicas, "copies of every payload, in a new cluster")
      ->capture_default_str();
  command
      .add_option("--agents", flags->agents,
                  "number of agents to start for the queue `default`; they run any script under "
                  "your account")
      ->check(CLI::Range(0, 16))
      ->capture_default_str();
  command
      .add_option("--data", flags->cluster.data,
                  "directory to keep data in (default: a temporary one)")
      ->type_name("DIR");
  command
      .add_option("--port-base", flags->port_base,
                  "port of the center; the managers use the following ports. 0: any free ports, "
                  "also for HTTP")
      ->check(CLI::Range(0, 65000));
  add_bytes_flag(command, "--payload-max", flags->cluster.payload_bytes_max,
                 "largest payload of a task, up to 16MiB");
  add_bytes_flag(command, "--memory-max", flags->cluster.memory_max,
                 "refuse new tasks at 90% of this much memory, which all nodes share; by default "
                 "a third of the memory of the cgroup or machine")
      ->default_str("");
  add_door_flags(command, *flags);
  add_chaos_flags(command, *flags);
  command.add_flag("-v,--verbose", flags->verbose,
                   "log what the centers and managers do, on stderr");
}

}  // namespace baton::commands
