// Postgres: one connection to PostgreSQL. Its calls block, but not on a server that stays silent
// for longer than the timeout. It leaves nothing in the session, which a pooler may hand to someone
// else. No error message contains the password.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

struct pg_conn;

namespace baton::archive {

// Loads libpq and checks a URL or a list of key=value pairs. Fails with invalid_argument if it is
// malformed.
Status check_postgres_url(const std::string& url);

// Follows libpq's "timeout expired", which alone does not tell a silent server from a wrong address.
inline constexpr const char* kAfterAccepting = " after the server had accepted the connection";

struct PostgresOptions {
  // A statement without columns that runs at the start of each transaction.
  const char* preamble = nullptr;
  bool read_committed = false;  // Overrides the database's default isolation level.
  bool writable_host = false;   // Skips the hosts of the URL that are read-only.
  // If this is not 0, it replaces the database's lock_timeout. A statement that gives up on a lock
  // then fails with retry_later, has had no effect, and leaves the connection open.
  Millis lock_timeout{0};
};

class Postgres {
 public:
  using Row = std::vector<std::string>;

  // REQUIRES: check_postgres_url(url) succeeded. The server shows `application` as the client's name.
  Postgres(std::string url, Millis timeout, const char* application, PostgresOptions options = {})
      : url_(std::move(url)), timeout_(timeout), application_(application), options_(options) {}
  ~Postgres() { close(); }
  Postgres(const Postgres&) = delete;
  Postgres& operator=(const Postgres&) = delete;

  // Connects if necessary, and runs one statement as a transaction. Returns the first row, which is
  // empty if there is none. Fails with unavailable if trying again may help; the statement may then
  // have taken effect, or may still do so.
  Result<Row> run(const char* statement, const std::vector<std::string>& parameters = {});
  // The same, but returns all rows.
  Result<std::vector<Row>> query(const char* statement, const std::vector<std::string>& parameters);
  // Connects, unless the last connection is still open.
  Status open();
  // Returns true if the last statement failed because a text does not fit the encoding of the
  // database, or is not UTF-8.
  [[nodiscard]] bool failed_on_encoding() const {
    return sqlstate_ == "22021" || sqlstate_ == "22P05";
  }

 private:
  Status connect();
  void close();
  Result<std::vector<Row>> exchange(const char* statement,
                                    const std::vector<std::string>& parameters);
  Status send(const char* statement, const std::vector<std::string>& parameters);
  Status roll_back();
  Status await_result();
  [[nodiscard]] Status connection_error() const;

  const std::string url_;
  const Millis timeout_;
  const char* const application_;
  const PostgresOptions options_;
  pg_conn* connection_ = nullptr;
  std::string sqlstate_;  // Of the last statement, if the server has refused it.
};

}  // namespace baton::archive
