#include "programs/baton/exchange/exchange_import.h"

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "common/base/messages.h"
#include "common/base/text/text_decoder.h"
#include "programs/baton/exchange/rabbitmq_definitions.h"
#include "programs/baton/kit/query.h"

namespace baton::commands {
namespace {

// The catalog could not hold more.
constexpr std::size_t kDefinitionsFileBytesMax = std::size_t{64} << 20;

struct ImportFlags {
  std::string file;
  std::string vhost = "/";
  bool dry_run = false;
};

Result<RabbitMqDefinitions> load_definitions(const ImportFlags& flags) {
  std::ifstream file(flags.file == "-" ? "/dev/stdin" : flags.file, std::ios::binary);
  TextDecoder decoder;
  std::string text;
  for (std::string piece(std::size_t{64} << 10, '\0'); file;) {
    file.read(piece.data(), std::ssize(piece));
    BATON_RETURN_IF_ERROR(
        decoder.add({piece.data(), static_cast<std::size_t>(file.gcount())}, text));
    if (text.size() > kDefinitionsFileBytesMax)
      return Status(ErrorCode::kInvalidArgument, "it is larger than 64 MiB");
  }
  if (!file.eof())
    return Status(ErrorCode::kInvalidArgument, std::generic_category().message(errno));
  BATON_RETURN_IF_ERROR(decoder.end(text));
  return read_rabbitmq_definitions(text, flags.vhost);
}

void report_import(Query& query, const RabbitMqDefinitions& read, std::uint64_t changed,
                   bool dry_run) {
  using enum client::AmqpDefinition::Kind;
  const auto count = [&read](client::AmqpDefinition::Kind kind) {
    return std::ranges::count_if(
        read.definitions, [kind](const auto& one) { return one.kind == kind && !one.passive; });
  };
  std::set<std::string> vhosts;
  for (const client::AmqpDefinition& one : read.definitions) {
    if (one.vhost != "/" && vhosts.insert(one.vhost).second)
      print_message("note: clients reach the virtual host '" + one.vhost +
                    "' only at managers that name it in --amqp-vhost");
  }
  Json summary{{"exchanges", count(kExchange)},
               {"queues", count(kQueue)},
               {"bindings", count(kQueueBinding) + count(kExchangeBinding)},
               {"changed", changed},
               {"dry_run", dry_run}};
  for (const std::string& line : read.left_out) print_message("left out: " + line);
  if (query.format() != OutputFormat::kTable) summary["left_out"] = read.left_out;
  query.print_and_finish(summary);
}

// A dry run always comes first, so that a mistake at the end of the file changes nothing.
int run_import(CommonOptions common, const ImportFlags& flags) {
  const Result<RabbitMqDefinitions> read = load_definitions(flags);
  return run_query(std::move(common), [&](Query& query) {
    if (!read.ok())
      return query.fail({read.status().code(), flags.file + ": " + read.status().message()});
    const auto report = [&](const Result<std::uint64_t>& changed) {
      changed.ok() ? report_import(query, read.value(), changed.value(), flags.dry_run)
                   : query.fail(changed.status());
    };
    const auto on_checked = [&, report](const Result<std::uint64_t>& checked) {
      if (!checked.ok() || flags.dry_run) return report(checked);
      query.admin().import_definitions(read.value().definitions, /*dry_run=*/false, query.timeout(),
                                       report);
    };
    query.admin().import_definitions(read.value().definitions, /*dry_run=*/true, query.timeout(),
                                     on_checked);
  });
}

}  // namespace

void add_exchange_import(Program& program, CLI::App& noun) {
  const auto flags = std::make_shared<ImportFlags>();
  Program::CommandSpec spec{
      .name = "import",
      .summary =
          "Create the exchanges, queues and bindings in a definitions file exported from "
          "RabbitMQ.\n"
          "Policies become arguments. Safe to repeat. An invalid file changes nothing.",
      .examples =
          "  baton exchange import definitions.json --dry-run\n  baton exchange import "
          "definitions.json"};
  spec.timeout_default = std::chrono::seconds(30);
  CLI::App& command = program.add_command(
      noun, spec, [flags](CommonOptions common) { return run_import(std::move(common), *flags); });
  command
      .add_option("FILE", flags->file,
                  "the file from `rabbitmqctl export_definitions`, or - for standard input")
      ->type_name("FILE")
      ->required();
  command.add_flag("--dry-run", flags->dry_run,
                   "only check the file, and say what would be left out");
  command
      .add_option("--vhost", flags->vhost,
                  "the virtual host to use if the file names none (default: /)")
      ->type_name("NAME");
}

}  // namespace baton::commands
