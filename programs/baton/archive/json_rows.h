// JsonRows: writes the rows of one table as the JSON array that json_populate_recordset() reads.
//
// A column without a value is left out, and so becomes NULL. PostgreSQL's text has neither NUL nor
// invalid UTF-8; such bytes become U+FFFD. It writes text directly, because a tree of values took
// as long as the database needs to insert the rows.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/time.h"

namespace baton::archive {

class JsonRows {
 public:
  void begin_row();
  // Each of these adds a column to the current row.
  void text(std::string_view column, std::string_view value);  // None if it is empty.
  void texts(std::string_view column, const std::vector<std::string>& values);
  void number(std::string_view column, std::uint64_t value);
  void time(std::string_view column, WallTime value);  // None if it is unknown.

  std::string finish() &&;

 private:
  void begin_column(std::string_view column);
  void quote(std::string_view value);

  std::string json_;
  WallTime last_time_;  // Most rows share their time with the one before.
  std::string last_time_text_;
};

}  // namespace baton::archive
