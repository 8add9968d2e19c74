#include "programs/baton/outbox/connection_failure.h"

#include "programs/baton/archive/postgres.h"

namespace baton::outbox {

ConnectionFailure connection_failure_of(std::string_view message) {
  const auto has = [&](std::string_view words) {
    return message.find(words) != std::string_view::npos;
  };
  for (const char* words :
       {"authentication failed", "no password supplied", "pg_hba.conf", "not permitted to log in",
        "permission denied", "does not exist", "no such ", " parameter"}) {
    if (has(words)) return ConnectionFailure::kWrongSetUp;
  }
  // In every language, libpq puts two spaces after the severity of a server's error.
  const bool has_answered = has(":  ") || has("session is read-only");
  // A pooler or a proxy whose server is down accepts the connection, and then holds or closes it.
  const bool has_accepted = has(archive::kAfterAccepting) || has("server closed the connection");
  return has_answered || has_accepted ? ConnectionFailure::kNotNow : ConnectionFailure::kNoAnswer;
}

}  // namespace baton::outbox
