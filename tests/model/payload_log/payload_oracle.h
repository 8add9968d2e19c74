// PayloadOracle keeps the expected contents of a payload log in plain vectors.
//
// A task or result is confirmed (`told`) once its batch was reported durable or an open found it.
// It must then exist until it is finished and collected. An unconfirmed record may or may not
// survive a restart.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "manager/storage/log_store.h"

namespace baton::manager::model {

struct OracleTask {
  std::string payload;
  TaskAttributes attributes;  // seq is this task's own
  std::uint64_t content_hash = 0;
  Lsn lsn;
  bool told = false;
  bool finished = false;  // the ledger does not need it any more
  bool offered = false;   // finished when a collection began, so it may be gone
};

struct OracleResult {
  TaskId task;
  Token token;
  RecordKind kind = RecordKind::kResult;
  std::string bytes;
  std::string content_type;
  Lsn lsn;
  bool told = false;
  bool finished = false;
  bool offered = false;
};

class PayloadOracle {
 public:
  void append(const TaskAttributes& attributes, const std::vector<std::string>& payloads,
              const LogStore::Appended& appended);
  void append_result(const ResultRecord& result, Lsn lsn);
  // Confirms everything up to batch `lsn`.
  void tell(Lsn lsn);
  // Records where an open found the end of the log. Later records are dropped and earlier ones
  // confirmed. Returns false if a confirmed record is gone.
  bool reopen(Offset next_offset, Lsn last);

  [[nodiscard]] Offset next_offset() const { return Offset(tasks_.size() + 1); }
  [[nodiscard]] Offset told_end() const;
  [[nodiscard]] Lsn told_lsn() const { return told_lsn_; }
  // Null when there is no such task.
  OracleTask* find(Offset offset);
  std::vector<OracleResult>& results() { return results_; }
  std::vector<OracleTask>& tasks() { return tasks_; }

 private:
  std::vector<OracleTask> tasks_;  // by offset, from 1
  std::vector<OracleResult> results_;
  Lsn told_lsn_;
};

}  // namespace baton::manager::model
