// Prints a command's data to stdout, in the format chosen with -o. Everything else belongs on
// stderr.
#pragma once

#include <cstddef>
#include <cstdio>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "programs/baton/kit/payload_json.h"

namespace baton::commands {

enum class OutputFormat { kTable, kJson, kJsonLines };

// An output stream that notices when its reader is gone.
class Output {
 public:
  explicit Output(std::FILE* file);

  // All return false once any write has failed. Nothing is written after that.
  // Prints text for people, through visible().
  bool write_line(std::string_view text);
  // Only for json_text(), and for payloads, results and output that were asked for.
  bool write(std::string_view bytes);
  bool flush();
  [[nodiscard]] bool ok() const { return ok_; }
  // Returns the width of the terminal, or 0 if this is no terminal.
  [[nodiscard]] std::size_t columns() const { return columns_; }

 private:
  std::FILE* file_;
  std::size_t columns_;
  bool ok_ = true;
};

// A column of a table; `key` names the field of the JSON row that fills it.
struct Column {
  std::string key;
  std::string title;
  // The optional columns come last. They are left out if the first 10,000 rows have nothing or 0 there.
  bool optional = false;
  // The last column may be optional by itself, so that a released table keeps its shape without it.
  bool by_itself = false;
  // A table that is wider than its terminal loses its minor columns, from the right. Then the
  // columns with `cut_to` are cut, the widest first, but not below that width. A column that has
  // both is lost only if cutting is not enough.
  bool is_minor = false;
  std::size_t cut_to = 0;
};

// Prints rows as an aligned table, a JSON array or JSON lines. A table is buffered 10,000 rows at a
// time to compute its column widths; JSON is written row by row.
class RowWriter {
 public:
  RowWriter(Output& output, OutputFormat format, std::vector<Column> columns);

  bool add(const Json& row);
  // Prints the rows so far. Later rows of a table may need wider columns.
  bool flush();
  bool finish();

 private:
  void choose_columns();
  [[nodiscard]] std::size_t width_of(const std::string& cell) const;
  void measure();
  [[nodiscard]] std::size_t excess(const std::vector<std::size_t>& widths) const;
  void drop_minor_columns();
  [[nodiscard]] std::vector<std::size_t> cut_widths() const;
  bool print_table();

  Output& output_;
  OutputFormat format_;
  std::vector<Column> columns_;
  std::vector<std::vector<std::string>> cells_;
  std::vector<std::size_t> widths_;
  bool first_ = true;
};

// Prints one object as "key  value" lines or as JSON.
bool print_object(Output& output, OutputFormat format, const Json& object);

// Formats a value for people: unquoted text, yes or no, comma-separated lists, and "-" if empty.
std::string plain_text(const Json& value);

// Formats bytes as one field of a line: drops a trailing newline and escapes newlines, tabs and
// backslashes.
std::string one_line(std::string_view bytes);

// Serializes `value`. Escapes all controls, and replaces invalid UTF-8 instead of throwing.
std::string json_text(const Json& value, int indent = -1);

}  // namespace baton::commands
