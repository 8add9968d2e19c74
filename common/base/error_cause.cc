#include "common/base/error_cause.h"

#include <algorithm>
#include <array>

namespace baton {
namespace {

struct CauseRow {
  ErrorCause cause;
  std::string_view name;
  // The words by which releases up to 0.4.0 state and recognise the cause. Messages must keep them,
  // because the daemons, commands and packages of those releases look for them.
  std::string_view phrase;
};

constexpr std::array kCauses = std::to_array<CauseRow>({
    {ErrorCause::kDiskFull, "disk_full", "nearly full"},
    {ErrorCause::kQueueHasLimit, "queue_has_limit", "has a limit"},
    {ErrorCause::kTooManyQueues, "too_many_queues", "raise --queues-max"},
    {ErrorCause::kDependencyDenied, "dependency_denied", "may not run a task after"},
    {ErrorCause::kCenterUnreachable, "center_unreachable", "the center cannot be reached"},
    {ErrorCause::kCannotStore, "cannot_store", "cannot store tasks"},
    {ErrorCause::kTopicSealed, "topic_sealed", "the topic is sealed"},
    {ErrorCause::kManagerOnline, "manager_online", "' is online"},
    {ErrorCause::kNoCredentials, "no_credentials", "without a secret"},
    {ErrorCause::kTlsMismatch, "tls_mismatch", "takes only TLS"},
    {ErrorCause::kForeignCluster, "foreign_cluster", "foreign cluster"},
    {ErrorCause::kLedgerWentBack, "ledger_went_back", "ledger went back"},
    {ErrorCause::kNameTaken, "name_taken", "belongs to another store"},
    {ErrorCause::kWrongName, "wrong_name", "store belongs to"},
    {ErrorCause::kDuplicateDaemon, "duplicate_daemon", "another process runs as"},
    {ErrorCause::kRemoved, "removed", "removed from the cluster"},
    {ErrorCause::kMemoryFull, "memory_full", "short of memory"},
});

}  // namespace

ErrorCause public_cause(ErrorCause cause) {
  return cause < ErrorCause::kFirstLocal ? cause : ErrorCause::kOther;
}

std::string_view to_string(ErrorCause cause) {
  const auto* row = std::ranges::find(kCauses, cause, &CauseRow::cause);
  return row != kCauses.end() ? row->name : "other";
}

ErrorCause error_cause_from_wire(int number, std::string_view message) {
  const auto* row = std::ranges::find_if(kCauses, [&](const CauseRow& candidate) {
    return number != 0 ? number == static_cast<int>(candidate.cause)
                       : message.find(candidate.phrase) != std::string_view::npos;
  });
  return row != kCauses.end() ? row->cause : ErrorCause::kOther;
}

}  // namespace baton
