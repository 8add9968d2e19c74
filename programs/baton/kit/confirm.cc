#include "programs/baton/kit/confirm.h"

#include <array>
#include <string_view>

#include <unistd.h>

#include "common/base/messages.h"

namespace baton::commands {

bool can_ask() { return ::isatty(STDIN_FILENO) == 1 && ::isatty(STDERR_FILENO) == 1; }

std::optional<int> refuse_unconfirmed(bool yes, const std::string& question, DryRun dry_run) {
  return refuse_unconfirmed(yes, question, stdin, can_ask(), dry_run);
}

std::optional<int> refuse_unconfirmed(bool yes, const std::string& question, std::FILE* input,
                                      bool terminal, DryRun dry_run) {
  if (yes) return std::nullopt;
  if (!terminal) {
    print_message("error: " + question + " Cannot ask without a terminal: use --yes to confirm" +
                  (dry_run == DryRun::kOffered ? " or --dry-run to preview" : ""));
    return 2;
  }
  print_question(question + " [y/N]");
  std::array<char, 16> answer{};
  const char* line = std::fgets(answer.data(), static_cast<int>(answer.size()), input);
  const std::string_view said = line == nullptr ? "" : line;
  if (said == "y\n" || said == "Y\n" || said == "yes\n") return std::nullopt;
  print_message("nothing was done");
  return 1;
}

}  // namespace baton::commands
