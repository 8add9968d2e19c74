// Tells why a connection to PostgreSQL has failed.
//
// Only the message can tell: libpq keeps the SQLSTATE of a failed connection to itself, and PgBouncer
// uses the same one for every cause.
#pragma once

#include <cstdint>
#include <string_view>

namespace baton::outbox {

enum class ConnectionFailure : std::uint8_t {
  kWrongSetUp,  // The role, its password, the database or a parameter is wrong.
  kNotNow,      // A server has accepted the connection, but is starting, full or silent.
  kNoAnswer,
};

ConnectionFailure connection_failure_of(std::string_view message);

}  // namespace baton::outbox
