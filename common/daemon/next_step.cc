#include "common/daemon/next_step.h"

#include <algorithm>
#include <string_view>
#include <vector>

namespace baton {
namespace {

constexpr char kStartRunbook[] = "docs/runbooks/will-not-start.md";

struct Remedy {
  std::vector<std::string_view> signs;
  std::string step;
  const char* runbook = kStartRunbook;
};

// A cause is recognised by its words, because LevelDB reports the system's errors only as text, and
// a center refuses a manager with the same code for several causes. The first match counts, so a
// file that merely cannot be opened is not taken for a damaged one.
std::vector<Remedy> remedies(const std::string& data) {
  return {
      {{"Address already in use"},
       "stop the program that has this port (`ss -ltnp` shows it), or choose another port"},
      {{"cannot listen on"}, "choose an address of this machine, and a port above 1023"},
      {{"Permission denied", "Operation not permitted"},
       "make the daemon's user the owner of " + data + " and of all files in it"},
      {{"Read-only file system"}, "mount " + data + " for writing, or correct --data"},
      {{"No space left on device", "Disk quota exceeded"},
       "free some space on the disk, but delete nothing in " + data + ", and start again",
       "docs/runbooks/disk-full.md"},
      {{"Input/output error"}, "check the disk of " + data + " (`dmesg` shows its errors)"},
      {{"Too many open files"}, "raise the limit of open files (ulimit -Hn, LimitNOFILE=)"},
      {{"a restore that has not finished"},
       "if `baton backup restore` has ended, delete all that it wrote and run it again",
       "docs/runbooks/restore.md"},
      {{"cannot be locked"}, "stop the other daemon, or give each daemon its own --data"},
      {{"is not a directory", "cannot be created", "is not empty", ", not to a "},
       "check that --data names this daemon's own directory"},
      {{"belongs to the manager named", "belongs to the center named", "store belongs to"},
       "use the --name or certificate that belongs to " + data + ", or correct --data"},
      {{"belongs to another store", "moved or unmounted"},
       "first check that " + data + " is the right directory, and that its disk is mounted"},
      {{"foreign cluster"},
       "check --center, and that the center's directory and " + data +
           " are the right ones, with their disks mounted"},
      {{"it was removed"},
       "if you have removed this manager, move " + data +
           " aside and start it empty; otherwise check that the center has its newest directory"},
      {{"ledger went back", "more than are stored here"},
       "keep " + data + " as it is, and first check that each daemon has its newest directory"},
      {{"running manager uses", "another process"},
       "two daemons run with the same name, or on copies of " + data +
           ": keep only the original running"},
      {{"history differs", "removed from the cluster"},
       "keep a copy of " + data + " before you replace it"}};
}

}  // namespace

std::string next_step(const Status& failure, const std::string& data) {
  const auto is_shown = [&failure](std::string_view sign) {
    return failure.message().find(sign) != std::string::npos;
  };
  for (const Remedy& remedy : remedies(data)) {
    if (std::ranges::any_of(remedy.signs, is_shown)) return remedy.step + "; see " + remedy.runbook;
  }
  if (failure.code() == ErrorCode::kUnsupportedVersion) {
    return "leave " + data +
           " as it is, and install the newest version of Baton that this cluster has run; see "
           "docs/guides/upgrading.md";
  }
  return "run `baton fsck --data " + data + "`, and copy the directory before you change it; see " +
         kStartRunbook;
}

}  // namespace baton
