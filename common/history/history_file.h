// History files: a history as lines of JSON, so that any program in any language can write one and
// files of several processes can be judged together.
//
// The first line names the format, each further line is an event or a sample:
//
//   {"baton_history":1}
//   {"at":1500000,"action":"produce","outcome":"invoke","operation":1,"process":7,
//    "producer":7,"number":12,"content":99}
//   {"at":1700000,"action":"produce","outcome":"ok","operation":1,"task":17592186044417}
//   {"at":1800000,"action":"delivery","process":8,"task":17592186044417,"token":5,"attempt":1,
//    "lease_ms":3000,"producer":7,"number":12,"content":99}
//   {"at":1900000,"action":"state","outcome":"invoke","operation":2,"task":17592186044417}
//   {"at":2000000,"action":"state","outcome":"ok","operation":2,"state":"done","token":5}
//   {"at":2000000,"action":"sample","process":1,"what":"open_files","value":31,"cap":512}
//
// Each object is on one line. `at` is in nanoseconds on a monotonic clock that all files share.
// `operation` is unique within a file and starts at 1; the line that ends an operation may omit the
// fields of its invoke. A line without an outcome is a single event. `process`, `producer` and
// `number` mean the same in all files. event.h defines the values of action, outcome and state. An
// omitted field is 0. Unknown fields and values are errors, so that the checkers never silently
// ignore input.
#pragma once

#include <iosfwd>
#include <map>
#include <string>
#include <vector>

#include "common/base/status.h"
#include "common/history/history.h"

namespace baton::check {

inline constexpr int kHistoryFileVersion = 1;
inline constexpr std::size_t kHistoryLineBytesMax = 4096;
// A per-file limit that guards against reading the wrong kind of file.
inline constexpr std::size_t kHistoryLinesMax = 200'000'000;

// Writes the whole history. Check `out` for write errors.
void write_history(const History& history, std::ostream& out);

// Reads files and merges them by time, preserving the order within each file.
class HistoryFiles {
 public:
  // Reads one file. If it is malformed or has an unknown version, returns an error with `name` and
  // the line number, and merge() must not be called. A last line that was truncated because its
  // writer died is skipped and counted.
  Status read(std::istream& in, const std::string& name);

  [[nodiscard]] std::size_t cut_lines() const { return cut_lines_; }
  // Merges all files into one history and leaves this object empty.
  History merge();

 private:
  class Reader;
  struct File {
    std::vector<Event> events;  // as written: end events lack the fields of their invoke
    std::vector<ResourceSample> samples;
  };

  std::vector<File> files_;
  std::size_t cut_lines_ = 0;
};

}  // namespace baton::check
