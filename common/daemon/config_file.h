// ConfigFile: parses the --config file, which has one `name = value` per line, named after flags.
//
// The syntax is a subset of TOML: quoted text, which may contain #; bare text, which ends at #;
// lists (`["a", "b"]` equals "a,b"); and comment lines starting with # or ;. A name alone sets a
// flag. The only section allowed is [default]. Any line ending and any encoding known to
// TextDecoder is accepted.
#pragma once

#include <istream>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include <CLI/CLI.hpp>

namespace baton {

class ConfigFile final : public CLI::Config {
 public:
  // `app` must outlive this object.
  explicit ConfigFile(const CLI::App& app) : app_(app) {}

  // Throws CLI::ConfigError with the file and line of a syntax error or an unknown name.
  std::vector<CLI::ConfigItem> from_config(std::istream& input) const override;

  // Returns a prefix such as "center.toml:3: " if the error `refusal` concerns a value from the
  // file, otherwise an empty string.
  [[nodiscard]] std::string place_of(const std::string& refusal) const;

  // Returns the value of `flag`. If it is a relative path from the file, it starts at the file's
  // folder.
  [[nodiscard]] std::string beside_file(const std::string& flag, const std::string& path) const;

  // Returns a line for each flag: its name, its value and where that comes from.
  [[nodiscard]] std::string values_and_sources() const;

  // Returns a sentence for each line of the file to which the command line gives another value.
  [[nodiscard]] std::vector<std::string> overridden() const;

  // Writing config files is not supported.
  std::string to_config(const CLI::App* /*app*/, bool /*defaults*/, bool /*descriptions*/,
                        std::string /*prefix*/) const override {
    return "";
  }

 private:
  [[nodiscard]] std::string place(std::size_t line) const;
  [[nodiscard]] std::string flag_named(const std::string& name, std::size_t line) const;

  const CLI::App& app_;
  mutable std::map<std::string, std::size_t> lines_;  // The line that set each flag.
  // The line and the value for each flag that the command line has set too.
  mutable std::map<std::string, std::pair<std::size_t, std::string>> unused_;
};

}  // namespace baton
