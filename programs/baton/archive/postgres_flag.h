// The flag --postgres, for the commands that use a database.
#pragma once

#include <string>

#include <CLI/CLI.hpp>

namespace baton::commands {

void add_postgres_flag(CLI::App& command, std::string& url);
// Takes `url` from the environment if it is empty, and checks it. Returns 0, or prints the problem
// and returns the exit code.
int resolve_postgres_flag(const std::string& command, std::string& url);

}  // namespace baton::commands
