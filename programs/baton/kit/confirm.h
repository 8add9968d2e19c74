// Asks for confirmation before a command changes many tasks. Scripts must pass --yes instead.
#pragma once

#include <cstdio>
#include <optional>
#include <string>

namespace baton::commands {

// Whether the command has the flag --dry-run.
enum class DryRun : bool { kAbsent, kOffered };

// Returns true if there is a terminal at which to ask.
bool can_ask();

// Returns nullopt if `yes` is set or the user confirms. Otherwise explains on stderr and returns
// the exit code: 1 if the user declined, 2 if there is no terminal.
std::optional<int> refuse_unconfirmed(bool yes, const std::string& question,
                                      DryRun dry_run = DryRun::kOffered);

// Like the above, but reads the answer from `input`.
std::optional<int> refuse_unconfirmed(bool yes, const std::string& question, std::FILE* input,
                                      bool terminal, DryRun dry_run = DryRun::kOffered);

}  // namespace baton::commands
