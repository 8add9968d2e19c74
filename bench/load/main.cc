// baton_load: drives Baton or another queue with one workload and prints a line of JSON.
//
// Exits 1 if the system failed or a task was lost, doubled or corrupted, and 2 for a wrong flag.
// Run by bench/lib/measure.py.
#include <chrono>
#include <exception>
#include <iostream>
#include <limits>
#include <map>
#include <string>

#include <CLI/CLI.hpp>
#include <nlohmann/json.hpp>
#include <unistd.h>

#include "bench/load/checker.h"
#include "bench/load/driver.h"

namespace baton::load {
namespace {

using Json = nlohmann::json;
using RealSeconds = std::chrono::duration<double>;

const std::map<std::string, Connect*> kSystems = {
    {"baton", connect_baton},
    {"beanstalkd", connect_beanstalkd},
    {"nats", connect_nats},
    {"redis", connect_redis},
    {"subscription", connect_subscription},
    {"topic", connect_topic},
#ifdef BATON_LOAD_POSTGRES
    {"postgres", connect_postgres},
#endif
#ifdef BATON_LOAD_RABBITMQ
    {"baton-amqp", connect_rabbitmq},
    {"rabbitmq-classic", connect_rabbitmq},
    {"rabbitmq-quorum", connect_rabbitmq},
#endif
};

void add_seconds(CLI::App& app, const std::string& name, Duration& value, const std::string& help) {
  const auto set = [&value](double seconds) {
    value = std::chrono::duration_cast<Duration>(RealSeconds(seconds));
  };
  app.add_option_function<double>(name, set, help)->check(CLI::Range(0.001, 86'400.0));
}

Workload parse(CLI::App& app, int argc, char** argv) {
  Workload work;
  work.client.queue = "load" + std::to_string(getpid());
  std::string kind;
  const auto add_count = [&](const char* name, auto& value, int min, int max, const char* help) {
    return app.add_option(name, value, help)->check(CLI::Range(min, max));
  };
  app.add_option("system", work.client.system)->required()->check(CLI::IsMember(kSystems));
  app.add_option("workload", kind)
      ->required()
      ->check(CLI::IsMember({"cycle", "single", "paced", "fill", "drain"}));
  app.add_option("address", work.addresses, "IPv4:PORT[,IPv4:PORT]")->required()->delimiter(',');
  app.add_option("--queue", work.client.queue, "Letters and digits; by default a new queue");
  add_count("--tasks", work.tasks, 1, 2'000'000'000, "Produce, or drain, this many");
  add_seconds(app, "--seconds", work.time, "Produce for this long; 2 without --tasks");
  add_count("--rate", work.rate, 1, 10'000'000, "Tasks per second of paced");
  add_count("--bytes", work.bytes, Checker::kBytesMin, 1 << 20, "Size of a payload; 256");
  add_count("--producers", work.producers, 1, 1'000, "Connections that produce; 4");
  add_count("--consumers", work.consumers, 1, 100'000, "Connections that consume; 4");
  add_count("--window", work.window, 1, 1'024, "Tasks in flight for each client; 64");
  add_count("--fetch", work.client.fetch, 1, 1'024, "Another window for consumers");
  add_count("--queues", work.client.queues, 1, 100'000, "Baton: spread the work over queues");
  add_count("--entities", work.client.entities, 1, 2'000'000'000, "Topic: write to so many");
  add_count("--stride", work.client.stride, 1, 2'000'000'000, "Topic: the step between them; 1");
  add_count("--copies", work.client.copies, 1, 5, "NATS: a stream with so many replicas");
  app.add_flag("!--no-runs", work.client.runs, "Baton: do not announce runs");
  add_seconds(app, "--patience", work.patience, "Give up after this long without progress; 30");
  add_count("--progress", work.progress_step, 1, 2'000'000'000,
            "Print a line at the start and every so many confirms; stay until stdin ends");
  app.parse(argc, argv);

  const auto given = [&](const char* flag) { return app.count(flag) > 0; };
  if ((kind == "paced") != given("--rate"))
    throw CLI::ValidationError("paced and --rate go together");
  if (kind == "drain" && !(given("--tasks") && given("--queue"))) {
    throw CLI::ValidationError("drain needs the --queue and the --tasks of the fill");
  }
  if (!given("--tasks") && !given("--seconds")) work.time = std::chrono::seconds(2);
  if (kind == "fill") work.consumers = 0;
  if (kind == "drain") work.producers = 0;
  work.single = kind == "single";
  if (work.single) work.producers = work.consumers = work.window = 1;
  if (!given("--fetch")) work.client.fetch = work.window;
  if (given("--queues") && (work.client.system != "baton" || work.client.queues > work.consumers)) {
    throw CLI::ValidationError("--queues needs baton, and a consumer for each queue");
  }
  return work;
}

void add_latencies(Json& json, const std::string& name, const commands::LatencyHistogram& times) {
  if (times.count() == 0) return;
  json[name + "_p50_ms"] = times.percentile_ms(0.5);
  json[name + "_p99_ms"] = times.percentile_ms(0.99);
  json[name + "_p999_ms"] = times.percentile_ms(0.999);
  json[name + "_max_ms"] = times.max_ms();
}

Json json_of(const Figures& figures) {
  const double seconds = RealSeconds(figures.time).count();
  const auto tasks = static_cast<double>(figures.tasks);
  Json json = {{"tasks", figures.tasks},
               {"seconds", seconds},
               {"rate", seconds > 0 ? (tasks - static_cast<double>(figures.lost)) / seconds : 0},
               {"refused", figures.refused},
               {"lost", figures.lost},
               {"duplicated", figures.duplicated},
               {"corrupted", figures.corrupted},
               {"consumers_served", figures.consumers_served},
               {"client_cpu_us", RealSeconds(figures.cpu).count() * 1e6 / tasks},
               {"first_task_at", RealSeconds(figures.first_task_at).count()},
               {"stalls", Json::array()}};
  add_latencies(json, "confirm", figures.confirm);
  add_latencies(json, "end_to_end", figures.end_to_end);
  for (const Stall& stall : figures.stalls) {
    json["stalls"].push_back({{"at_second", RealSeconds(stall.from).count()},
                              {"worst_ms", RealSeconds(stall.worst).count() * 1e3}});
  }
  return json;
}

int run(const Workload& work, bool watched) {
  bool faulty = false;
  const auto progress = [&](std::uint64_t confirmed) {
    if (watched) std::cout << Json{{"progress", confirmed}} << std::endl;
  };
  const auto finished = [&](const Figures& figures) {
    faulty = figures.lost + figures.duplicated + figures.corrupted > 0;
    std::cout << json_of(figures) << std::endl;
    if (watched) std::cin.ignore(std::numeric_limits<std::streamsize>::max());
  };
  drive(work, {kSystems.at(work.client.system), progress, finished});
  return faulty ? 1 : 0;
}

}  // namespace
}  // namespace baton::load

int main(int argc, char** argv) {
  CLI::App app("Drives a queue with one workload, checks every task and prints a line of JSON.");
  try {
    const baton::load::Workload work = baton::load::parse(app, argc, argv);
    return baton::load::run(work, app.count("--progress") > 0);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : 2;
  } catch (const std::exception& error) {
    std::cerr << "error: " << error.what() << '\n';
    return 1;
  }
}
