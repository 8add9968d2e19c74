#include "programs/baton/archive/postgres.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <climits>
#include <cstddef>
#include <memory>
#include <string_view>

#include <poll.h>
#include <sys/socket.h>

#include "common/base/messages.h"
#include "common/base/text/plain_text.h"
#include "programs/baton/archive/libpq.h"

namespace baton::archive {
namespace {

const Libpq& libpq() { return load_libpq().value(); }

int int_ms(Millis time) {
  return static_cast<int>(std::clamp<Millis::rep>(time.count(), 1, INT_MAX));
}

// libpq would take the part of a password after @ or / for the host or the database, and print it.
// An @ among the parameters is fine: libpq refuses those that it does not know.
bool has_stray_at_sign(std::string_view url) {
  constexpr std::size_t kNowhere = std::string_view::npos;
  if (!url.starts_with("postgres")) return false;
  const std::size_t end_of_user = url.find_first_of("@/", url.find("//") + 2);
  if (end_of_user == kNowhere) return false;
  const std::size_t at_sign = url.find('@', end_of_user + 1);
  return at_sign != kNowhere && at_sign < url.find('?', end_of_user);
}

bool is_well_formed(const std::string& url) {
  PQconninfoOption* const options = libpq().conninfo_parse(url.c_str(), nullptr);
  bool good = options != nullptr && !has_stray_at_sign(url);
  for (const PQconninfoOption* option = options; good && option->keyword != nullptr; ++option) {
    if (option->val == nullptr) continue;
    const std::string_view key = option->keyword;
    const std::string_view value = option->val;
    // The password ends up in another value if the host is missing, or if pairs are joined by ';'.
    if (key == "port") good = value.find_first_not_of("0123456789,") == std::string_view::npos;
    if (key == "host" || key == "user" || key == "dbname")
      good = value.find('=') == std::string_view::npos;
  }
  libpq().conninfo_free(options);
  return good;
}

std::string from_postgres(std::string_view message) {
  return "PostgreSQL: " + std::string(message.substr(0, message.find('\n')));
}

// libpq writes a line for each address that it has tried, and an indented hint below those that did
// not answer. What a server has said is more likely the cause, so it comes first.
std::string one_line_of(std::string_view message) {
  std::vector<std::string_view> lines;
  std::ptrdiff_t answers = 0;
  while (!message.empty()) {
    const std::string_view line = take_until(message, '\n');
    if (line.empty() || line.starts_with('\t') || std::ranges::count(lines, line) > 0) continue;
    lines.insert(message.starts_with('\t') ? lines.end() : lines.begin() + answers++, line);
  }
  return joined(lines, "; ");
}

// libpq leaves the socket of its last attempt open until the connection is freed.
bool timed_out_after_accepting(const PGconn* connection) {
  sockaddr peer{};
  socklen_t size = sizeof(peer);
  return std::string_view(libpq().error_message(connection)).ends_with("timeout expired\n") &&
         ::getpeername(libpq().socket(connection), &peer, &size) == 0;
}

// Servers and poolers report passing trouble under many codes, even as an internal error. So an
// error may pass unless its class says that the statement, its data or the schema is wrong.
ErrorCode code_of_sqlstate(std::string_view state) {
  if (state == "42501") return ErrorCode::kDenied;
  if (state == "42P05") return ErrorCode::kUnavailable;  // A pooler has mixed up its sessions.
  for (const char* lasting : {"0A", "21", "22", "23", "3F", "42", "44", "54", "P0"}) {
    if (state.starts_with(lasting)) return ErrorCode::kInternal;
  }
  return ErrorCode::kUnavailable;
}

ErrorCause cause_of_sqlstate(std::string_view state) {
  // An undefined table, or an invalid schema name.
  return state == "42P01" || state == "3F000" ? ErrorCause::kMissingTable : ErrorCause::kOther;
}

void append_rows(const PGresult& result, std::vector<Postgres::Row>& rows) {
  const Libpq& pq = libpq();
  const int columns = pq.columns(&result);
  for (int i = 0; columns > 0 && i < pq.rows(&result); ++i) {
    Postgres::Row& row = rows.emplace_back();
    for (int column = 0; column < columns; ++column) row.emplace_back(pq.value(&result, i, column));
  }
}

}  // namespace

Status check_postgres_url(const std::string& url) {
  BATON_RETURN_IF_ERROR(load_libpq().status());
  if (is_well_formed(url)) return Status();
  // libpq's own explanation would quote the URL.
  return Status(ErrorCode::kInvalidArgument,
                "the URL is malformed or has an unknown parameter. Write "
                "postgresql://USER:PASSWORD@HOST:PORT/DATABASE, with %40 for @, %2F for / and %25 "
                "for % inside a part");
}

Result<Postgres::Row> Postgres::run(const char* statement,
                                    const std::vector<std::string>& parameters) {
  BATON_ASSIGN_OR_RETURN(std::vector<Row> rows, query(statement, parameters));
  return rows.empty() ? Row() : std::move(rows.front());
}

Result<std::vector<Postgres::Row>> Postgres::query(const char* statement,
                                                   const std::vector<std::string>& parameters) {
  sqlstate_.clear();
  const Status connected = open();
  Result<std::vector<Row>> rows = connected.ok() ? exchange(statement, parameters) : connected;
  if (!rows.ok() && (rows.status().code() != ErrorCode::kRetryLater || !roll_back().ok())) close();
  return rows;
}

Status Postgres::open() {
  if (connection_ != nullptr) {
    // An idle connection has something to read if the server or a pooler has ended it.
    pollfd socket{libpq().socket(connection_), POLLIN, 0};
    if (::poll(&socket, 1, 0) == 0) return Status();
    close();
  }
  Status connected = connect();
  if (!connected.ok()) close();
  return connected;
}

Status Postgres::connect() {
  const std::string seconds =
      std::to_string(std::chrono::ceil<std::chrono::seconds>(Millis(int_ms(timeout_))).count());
  // The URL overrides what comes before it.
  const char* const keys[] = {"connect_timeout",      "fallback_application_name",
                              "target_session_attrs", "dbname",
                              "client_encoding",      nullptr};
  const char* const values[] = {
      seconds.c_str(), application_, options_.writable_host ? "read-write" : nullptr,
      url_.c_str(),    "UTF8",       nullptr};
  connection_ = libpq().connect(keys, values, 1);
  if (libpq().status(connection_) != CONNECTION_OK ||
      libpq().set_nonblocking(connection_, 1) != 0 || libpq().enter_pipeline(connection_) == 0)
    return connection_error();
  // A trigger's notice may quote a row.
  libpq().set_notice_processor(
      connection_, [](void*, const char* notice) { print_message(from_postgres(notice)); },
      nullptr);
  return Status();
}

void Postgres::close() {
  if (connection_ != nullptr) libpq().finish(std::exchange(connection_, nullptr));
}

Status Postgres::send(const char* statement, const std::vector<std::string>& parameters) {
  std::vector<const char*> values;
  values.reserve(parameters.size());
  for (const std::string& parameter : parameters) values.push_back(parameter.c_str());
  const int sent = libpq().send_query(connection_, statement, static_cast<int>(values.size()),
                                      nullptr, values.data(), nullptr, nullptr, 0);
  return sent == 0 ? connection_error() : Status();
}

// Everything up to the sync is one transaction, which ends without waiting for this process.
Result<std::vector<Postgres::Row>> Postgres::exchange(const char* statement,
                                                      const std::vector<std::string>& parameters) {
  const Libpq& pq = libpq();
  if (options_.read_committed)
    BATON_RETURN_IF_ERROR(send("BEGIN ISOLATION LEVEL READ COMMITTED", {}));
  // Otherwise the statements that we have given up would pile up behind a lock.
  BATON_RETURN_IF_ERROR(send("SELECT FROM set_config('statement_timeout', $1, true)",
                             {std::to_string(int_ms(timeout_))}));
  if (options_.lock_timeout != Millis(0)) {
    BATON_RETURN_IF_ERROR(send("SELECT FROM set_config('lock_timeout', $1, true)",
                               {std::to_string(int_ms(options_.lock_timeout))}));
  }
  if (options_.preamble != nullptr) BATON_RETURN_IF_ERROR(send(options_.preamble, {}));
  BATON_RETURN_IF_ERROR(send(statement, parameters));
  if (options_.read_committed) BATON_RETURN_IF_ERROR(send("COMMIT", {}));
  if (pq.send_sync(connection_) == 0) return connection_error();
  // Read to the end: the commit can still fail after the rows have arrived.
  for (std::vector<Row> rows;;) {
    BATON_RETURN_IF_ERROR(await_result());
    const std::unique_ptr<PGresult, decltype(pq.clear)> result(pq.get_result(connection_),
                                                               pq.clear);
    if (!result && pq.status(connection_) != CONNECTION_OK) return connection_error();
    if (!result) continue;  // The end of one statement's results.
    const ExecStatusType status = pq.result_status(result.get());
    if (status == PGRES_PIPELINE_SYNC) return rows;
    if (status != PGRES_TUPLES_OK && status != PGRES_COMMAND_OK) {
      const char* const state = pq.error_field(result.get(), PG_DIAG_SQLSTATE);
      const char* const message = pq.error_field(result.get(), PG_DIAG_MESSAGE_PRIMARY);
      if (state == nullptr || message == nullptr) return connection_error();
      sqlstate_ = state;
      if (sqlstate_ == "55P03" && options_.lock_timeout != Millis(0))
        return Status(ErrorCode::kRetryLater, from_postgres("another transaction holds a lock"));
      return Status(code_of_sqlstate(state), from_postgres(message), cause_of_sqlstate(state));
    }
    append_rows(*result, rows);
  }
}

// Skips the remaining results of a failed transaction, and ends it.
Status Postgres::roll_back() {
  const Libpq& pq = libpq();
  BATON_RETURN_IF_ERROR(send("ROLLBACK", {}));
  if (pq.send_sync(connection_) == 0) return connection_error();
  for (int syncs = 0; syncs < 2;) {
    BATON_RETURN_IF_ERROR(await_result());
    const std::unique_ptr<PGresult, decltype(pq.clear)> result(pq.get_result(connection_),
                                                               pq.clear);
    if (pq.status(connection_) != CONNECTION_OK) return connection_error();
    if (result && pq.result_status(result.get()) == PGRES_PIPELINE_SYNC) ++syncs;
  }
  return Status();
}

Status Postgres::await_result() {
  while (true) {
    const int unsent = libpq().flush(connection_);
    if (unsent < 0) return connection_error();
    if (libpq().is_busy(connection_) == 0) return Status();
    pollfd socket{libpq().socket(connection_), POLLIN, 0};
    if (unsent > 0) socket.events |= POLLOUT;
    const int ready = ::poll(&socket, 1, int_ms(timeout_));
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return {ErrorCode::kUnavailable, from_postgres("no answer within the timeout")};
    if (libpq().consume_input(connection_) == 0) return connection_error();
  }
}

Status Postgres::connection_error() const {
  std::string message = libpq().error_message(connection_);
  if (timed_out_after_accepting(connection_)) message.insert(message.size() - 1, kAfterAccepting);
  return {ErrorCode::kUnavailable, from_postgres(one_line_of(message))};
}

}  // namespace baton::archive
