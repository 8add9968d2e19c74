#include "common/daemon/flags.h"

#include "common/base/limits.h"
#include "common/base/text/duration_text.h"
#include "common/base/text/plain_text.h"
#include "version.h"

namespace baton {
namespace {

// Adds a flag that sets `value` with `parse`, and reports a failure as a usage error.
template <class T, class Parse>
CLI::Option* add_parsed(CLI::App& app, const std::string& names, T& value, const std::string& help,
                        const std::string& type, const std::string& default_text, Parse parse) {
  CLI::Option* option = app.add_option_function<std::string>(
      names,
      [&value, parse, names](const std::string& text) {
        auto parsed = parse(text);
        if (!parsed.ok()) throw CLI::ValidationError(names, parsed.status().message());
        value = std::move(parsed).value();
      },
      help);
  return option->type_name(type)->default_str(default_text);
}

std::string addresses_text(const std::vector<Address>& addresses) {
  std::string text;
  for (const Address& address : addresses) text += (text.empty() ? "" : ",") + address.to_string();
  return text;
}

}  // namespace

CLI::Option* add_address_flag(CLI::App& app, const std::string& names, Address& value,
                              const std::string& help) {
  return add_parsed(app, names, value, help, "HOST:PORT", value.to_string(),
                    [](const std::string& text) { return parse_address(text); });
}

CLI::Option* add_addresses_flag(CLI::App& app, const std::string& names,
                                std::vector<Address>& value, const std::string& help) {
  return add_parsed(app, names, value, help, "HOST:PORT[,HOST:PORT]", addresses_text(value),
                    [](const std::string& text) { return parse_addresses(text); });
}

CLI::Option* add_list_flag(CLI::App& app, const std::string& names, std::vector<std::string>& value,
                           const std::string& help) {
  const auto take = [&value](const CLI::results_t& lists) {
    for (const std::string& list : lists) {
      for (std::string& word : CLI::detail::split(list, ',')) {
        if (!CLI::detail::trim(word).empty()) value.push_back(word);
      }
    }
    return true;
  };
  return app.add_option(names, CLI::callback_t(take), help)->take_all();
}

CLI::Option* add_duration_flag(CLI::App& app, const std::string& names, Millis& value,
                               const std::string& help) {
  return add_parsed(app, names, value, help, "DURATION", to_text(value),
                    [](const std::string& text) { return parse_duration(text); });
}

CLI::Option* add_bytes_flag(CLI::App& app, const std::string& names, std::uint64_t& value,
                            const std::string& help) {
  return add_parsed(app, names, value, help, "SIZE", bytes_text(value),
                    [](const std::string& text) { return parse_bytes(text); });
}

CLI::Option* add_count_flag(CLI::App& app, const std::string& names, std::uint64_t& value,
                            const std::string& help) {
  const auto parse = [](const std::string& text) -> Result<std::uint64_t> {
    const std::uint64_t count = parse_integer<std::uint32_t>(text).value_or(0);
    if (count > 0) return count;
    return Status(ErrorCode::kInvalidArgument,
                  "'" + text + "' is not a whole number from 1 to 4294967295 in plain digits");
  };
  return add_parsed(app, names, value, help, "N", std::to_string(value), parse);
}

void add_election_timeout_flag(CLI::App& app, Duration& value, const std::string& help) {
  const auto parse = [](const std::string& text) -> Result<Millis> {
    BATON_ASSIGN_OR_RETURN(const Millis timeout, parse_duration(text));
    if (timeout >= kElectionTimeoutMin && timeout <= kElectionTimeoutMax) return timeout;
    return Status(ErrorCode::kInvalidArgument, "between " + to_text(kElectionTimeoutMin) + " and " +
                                                   to_text(kElectionTimeoutMax));
  };
  add_parsed(app, "--election-timeout", value, help, "DURATION",
             to_text(std::chrono::duration_cast<Millis>(value)), parse);
}

CLI::Option* add_replicas_flag(CLI::App& app, std::uint32_t& value, const std::string& help) {
  return app.add_option("--replicas", value, help)
      ->type_name("1|3")
      ->check(CLI::IsMember({"1", "3"}).description(""));
}

void add_log_flags(CLI::App& app, LogOptions& options) {
  add_parsed(app, "--log-level", options.level, "Minimum level to log", "debug|info|warn|error",
             "info", [](const std::string& text) { return parse_log_level(text); });
  add_parsed(app, "--log-format", options.format, "Log as key=value lines or as JSON lines",
             "text|json", "text", [](const std::string& text) { return parse_log_format(text); });
}

std::string version_text(const std::string& program) {
  return program + " " + kVersion + " (commit " + kCommit + ")";
}

void add_version_flag(CLI::App& app, const std::string& program) {
  app.set_version_flag("--version", version_text(program));
}

Status check_listen_address(const Address& listen, bool allowed, const std::string& flag) {
  if (allowed || listen.is_loopback()) return {};
  return Status(ErrorCode::kDenied,
                flag + " " + listen.to_string() +
                    " is not loopback, and anyone who can reach this port could read and change "
                    "everything. A daemon is safe with --tls-dir and --auth, without "
                    "--tls-optional (see `baton cert init`); in a trusted network, you can instead "
                    "pass --insecure");
}

}  // namespace baton
