// PostgreSQL: a table as a queue, with prepared statements and binary values in a pipeline.
//
// A producer inserts all that is due in one transaction. A consumer deletes rows with SKIP LOCKED,
// and its COMMIT is the ack, in one write with the next fetch. NOTIFY wakes an idle consumer.
#include <memory>
#include <string>
#include <utility>

#include <arpa/inet.h>
#include <libpq-fe.h>

#include "bench/load/socket_client.h"

namespace baton::load {
namespace {

class PostgresClient final : public Client {
 public:
  PostgresClient(const ClientOptions& options, Observer& observer)
      : options_(options),
        observer_(observer),
        connection_(PQconnectdb(("postgresql://load@" + options.address +
                                 "/postgres?sslmode=disable&gssencmode=disable&connect_timeout=60")
                                    .c_str()),
                    PQfinish) {
    require(PQstatus(db()) == CONNECTION_OK);
    const std::unique_ptr<char, decltype(&PQfreemem)> quoted(
        PQescapeIdentifier(db(), options.queue.data(), options.queue.size()), PQfreemem);
    require(quoted != nullptr);
    const std::string table = quoted.get();
    // A queue's statistics are always out of date, so the plan is fixed.
    execute(
        "SET client_min_messages = error; SET enable_seqscan = off; SET enable_sort = off;"
        "SET jit = off; SET plan_cache_mode = force_generic_plan");
    execute("CREATE TABLE IF NOT EXISTS " + table +
            " (id bigserial PRIMARY KEY, payload bytea COMPRESSION lz4)");
    prepare("add", "INSERT INTO " + table + " (payload) SELECT unnest($1::bytea[])");
    prepare("take", "DELETE FROM " + table + " WHERE ctid = ANY(ARRAY(SELECT ctid FROM " + table +
                        " ORDER BY id LIMIT " + std::to_string(options.fetch) +
                        " FOR UPDATE SKIP LOCKED)) RETURNING payload");
    prepare("notify", "NOTIFY " + table);
    prepare("begin", "BEGIN");
    prepare("commit", "COMMIT");
    if (options.consumes) execute("LISTEN " + table);
    require(PQenterPipelineMode(db()) == 1);
  }

  [[nodiscard]] int socket() const override { return PQsocket(db()); }
  [[nodiscard]] bool may_publish() const override { return !busy_; }
  bool flush() override { return true; }

  void publish(std::span<const std::string_view> payloads) override {
    constexpr std::size_t kByteaType = 17;
    array_.clear();
    // One dimension, no nulls, the type, the length, the first index.
    for (const std::size_t field : {1UL, 0UL, kByteaType, payloads.size(), 1UL}) append(field);
    for (const std::string_view payload : payloads) {
      append(payload.size());
      array_ += payload;
    }
    const char* value = array_.data();
    const int length = static_cast<int>(array_.size());
    require(PQsendQueryPrepared(db(), "add", 1, &value, &length, &kBinary, kBinary) == 1);
    committing_ = payloads.size();
    queue("notify");
    send();
  }

  void start_consuming() override {
    notified_ = false;
    in_transaction_ = true;
    queue("begin");
    queue("take");
    send();
  }

  void read() override {
    require(PQconsumeInput(db()) == 1);
    while (busy_ && PQisBusy(db()) == 0) {
      if (const Answer answer{PQgetResult(db()), PQclear}) on_answer(answer.get());
    }
    while (PGnotify* notice = PQnotifies(db())) {
      PQfreemem(notice);
      notified_ = true;
    }
    if (notified_ && !busy_) start_consuming();
  }

 private:
  using Answer = std::unique_ptr<PGresult, decltype(&PQclear)>;
  static constexpr int kBinary = 1;

  [[nodiscard]] PGconn* db() const { return connection_.get(); }
  void require(bool ok) const {
    if (!ok) unexpected_answer(PQerrorMessage(db()));
  }
  void require_ok(const Answer& answer) const {
    require(PQresultStatus(answer.get()) == PGRES_COMMAND_OK);
  }
  void execute(const std::string& sql) { require_ok({PQexec(db(), sql.c_str()), PQclear}); }
  void prepare(const char* name, const std::string& sql) {
    require_ok({PQprepare(db(), name, sql.c_str(), 0, nullptr), PQclear});
  }
  void queue(const char* name) {
    require(PQsendQueryPrepared(db(), name, 0, nullptr, nullptr, nullptr, kBinary) == 1);
  }
  void send() {
    require(PQpipelineSync(db()) == 1);
    busy_ = true;
  }
  void append(std::size_t number) {
    const std::uint32_t bytes = htonl(static_cast<std::uint32_t>(number));
    array_.append(reinterpret_cast<const char*>(&bytes), sizeof bytes);
  }

  void on_answer(const PGresult* answer) {
    const ExecStatusType status = PQresultStatus(answer);
    if (status == PGRES_PIPELINE_SYNC) return on_all_answered();
    require(status == PGRES_COMMAND_OK || status == PGRES_TUPLES_OK);
    for (int row = 0; row < PQntuples(answer); ++row, ++held_) {
      observer_.delivered(
          {PQgetvalue(answer, row, 0), static_cast<std::size_t>(PQgetlength(answer, row, 0))});
    }
  }

  void on_all_answered() {
    busy_ = false;
    if (!options_.consumes) {
      return observer_.confirmed(std::exchange(confirmed_, confirmed_ + committing_), committing_);
    }
    if (committing_ > 0) observer_.acked(committing_);
    committing_ = std::exchange(held_, 0);
    if (!std::exchange(in_transaction_, false)) return;
    queue("commit");
    if (committing_ == options_.fetch) return start_consuming();
    send();
  }

  ClientOptions options_;
  Observer& observer_;
  std::unique_ptr<PGconn, decltype(&PQfinish)> connection_;
  std::string array_;
  std::uint64_t confirmed_ = 0;
  std::size_t committing_ = 0;
  std::size_t held_ = 0;
  bool busy_ = false;
  bool in_transaction_ = false;
  bool notified_ = false;
};

}  // namespace

std::unique_ptr<Client> connect_postgres(const ClientOptions& options, Observer& observer) {
  return std::make_unique<PostgresClient>(options, observer);
}

}  // namespace baton::load
