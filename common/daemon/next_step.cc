#include "common/daemon/next_step.h"

#include "common/base/system_errors.h"

namespace baton {
namespace {

// Each of these two functions returns an empty string if it knows no remedy.
std::string remedy_for_system_error(const Status& failure, const std::string& data) {
  const auto is = [&failure](std::errc error) { return is_system_error(failure, error); };
  if (is(std::errc::address_in_use))
    return "stop the program that has this port (`ss -ltnp` shows it), or choose another port";
  if (failure.cause() == ErrorCause::kCannotListen)
    return "choose an address of this machine, and a port above 1023";
  if (is(std::errc::permission_denied) || is(std::errc::operation_not_permitted))
    return "make the daemon's user the owner of " + data + " and of all files in it";
  if (is(std::errc::read_only_file_system))
    return "mount " + data + " for writing, or correct --data";
  if (is_lack_of_space(failure))
    return "free some space on the disk, but delete nothing in " + data + ", and start again";
  if (is(std::errc::io_error)) return "check the disk of " + data + " (`dmesg` shows its errors)";
  if (is(std::errc::too_many_files_open))
    return "raise the limit of open files (ulimit -Hn, LimitNOFILE=)";
  return "";
}

std::string remedy_for_cause(ErrorCause cause, const std::string& data) {
  switch (cause) {
    case ErrorCause::kRestoreUnfinished:
      return "if `baton backup restore` has ended, delete all that it wrote and run it again";
    case ErrorCause::kDirectoryLocked:
      return "stop the other daemon, or give each daemon its own --data";
    case ErrorCause::kWrongDirectory:
      return "check that --data names this daemon's own directory";
    case ErrorCause::kWrongName:
      return "use the --name or certificate that belongs to " + data + ", or correct --data";
    case ErrorCause::kNameTaken:
    case ErrorCause::kDirectoryGone:
      return "first check that " + data + " is the right directory, and that its disk is mounted";
    case ErrorCause::kForeignCluster:
      return "check --center, and that the center's directory and " + data +
             " are the right ones, with their disks mounted";
    case ErrorCause::kUnknownShard:
      return "if you have removed this manager, move " + data +
             " aside and start it empty; otherwise check that the center has its newest directory";
    case ErrorCause::kLedgerWentBack:
      return "keep " + data +
             " as it is, and first check that each daemon has its newest directory";
    case ErrorCause::kDuplicateDaemon:
      return "two daemons run with the same name, or on copies of " + data +
             ": keep only the original running";
    case ErrorCause::kHistoryDiffers:
    case ErrorCause::kRemoved:
      return "keep a copy of " + data + " before you replace it";
    default:
      return "";
  }
}

const char* runbook_for(const Status& failure) {
  if (is_lack_of_space(failure)) return "docs/runbooks/disk-full.md";
  if (failure.cause() == ErrorCause::kRestoreUnfinished) return "docs/runbooks/restore.md";
  return "docs/runbooks/will-not-start.md";
}

}  // namespace

std::string next_step(const Status& failure, const std::string& data) {
  // The system's errors come first, so that a file that cannot be opened is not called damaged.
  std::string step = remedy_for_system_error(failure, data);
  if (step.empty()) step = remedy_for_cause(failure.cause(), data);
  if (step.empty() && failure.code() == ErrorCode::kUnsupportedVersion) {
    return "leave " + data +
           " as it is, and install the newest version of Baton that this cluster has run; see "
           "docs/guides/upgrading.md";
  }
  if (step.empty())
    step = "run `baton fsck --data " + data + "`, and copy the directory before you change it";
  return step + "; see " + runbook_for(failure);
}

}  // namespace baton
