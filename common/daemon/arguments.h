// Parses arguments so that each option receives exactly what was typed or written in a config file.
//
// Plain CLI11 takes the next word as the value of `--flag=`, and reads `[x]` as a list. Here an
// empty value stays empty and is rejected unless the option allows it. Another flag in place of a
// value (`--data $UNSET --insecure`) is rejected too. A leading `~/` in a path is expanded, and a
// number with leading zeros is decimal.
#pragma once

#include <string>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace baton {

// Like app.parse(), with these rules applied to `app` and its verbs. Throws CLI::ParseError.
// REQUIRES: `app` has at least one option (--help counts), and none is added after the first call.
void parse_arguments(CLI::App& app, int argc, char** argv);

// Allows an empty value for `option`.
CLI::Option* may_be_empty(CLI::Option* option);

// Marks a value from a config file so that it reaches its option unchanged. An empty value is
// passed on, unless the option is required.
std::string as_written(const std::string& value);

}  // namespace baton
