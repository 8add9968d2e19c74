#include "programs/baton/kit/output.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <ctime>
#include <utility>

#include <sys/ioctl.h>

#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"
#include "programs/baton/kit/short_text.h"

namespace baton::commands {
namespace {

constexpr std::size_t kRowsOfPart = 10'000;

std::size_t terminal_columns(std::FILE* file) {
  constexpr std::size_t kIfUnknown = 120;
  winsize size{};
  if (::ioctl(::fileno(file), TIOCGWINSZ, &size) != 0) return 0;
  return size.ws_col == 0 ? kIfUnknown : size.ws_col;
}

}  // namespace

Output::Output(std::FILE* file) : file_(file), columns_(terminal_columns(file)) {}

bool Output::write_line(std::string_view text) { return write(visible(text) + "\n"); }

bool Output::write(std::string_view bytes) {
  if (ok_ && std::fwrite(bytes.data(), 1, bytes.size(), file_) != bytes.size()) ok_ = false;
  return ok_;
}

bool Output::flush() {
  if (ok_ && std::fflush(file_) != 0) ok_ = false;
  return ok_;
}

RowWriter::RowWriter(Output& output, OutputFormat format, std::vector<Column> columns)
    : output_(output), format_(format), columns_(std::move(columns)) {}

bool RowWriter::add(const Json& row) {
  switch (format_) {
    case OutputFormat::kTable: {
      std::vector<std::string> cells;
      for (const Column& column : columns_) {
        cells.push_back(row.contains(column.key) ? visible(plain_text(row[column.key])) : "-");
      }
      cells_.push_back(std::move(cells));
      return cells_.size() < kRowsOfPart ? output_.ok() : print_table();
    }
    case OutputFormat::kJson:
      output_.write(first_ ? "[\n" : ",\n");
      first_ = false;
      return output_.write(json_text(row));
    case OutputFormat::kJsonLines:
      return output_.write(json_text(row) + "\n");
  }
  return false;
}

bool RowWriter::flush() {
  if (!cells_.empty()) print_table();
  return output_.flush();
}

bool RowWriter::finish() {
  if (format_ == OutputFormat::kTable) print_table();
  if (format_ == OutputFormat::kJson) output_.write(first_ ? "[]\n" : "\n]\n");
  return output_.flush();
}

void RowWriter::choose_columns() {
  for (const auto droppable : {&Column::by_itself, &Column::optional}) {
    const auto kept = std::ranges::find_if(columns_, droppable) - columns_.begin();
    const auto unused = [kept](const std::vector<std::string>& cells) {
      return std::all_of(cells.begin() + kept, cells.end(),
                         [](const std::string& cell) { return cell == "-" || cell == "0"; });
    };
    if (std::ranges::all_of(cells_, unused)) {
      columns_.erase(columns_.begin() + kept, columns_.end());
      for (auto& cells : cells_) cells.resize(columns_.size());
    }
  }
  std::vector<std::string> titles;
  titles.reserve(columns_.size());
  for (const Column& column : columns_) titles.push_back(column.title);
  cells_.insert(cells_.begin(), titles);
  widths_.resize(columns_.size());
  measure();
  drop_minor_columns();
}

// In a pipe, the released tables are aligned by bytes.
std::size_t RowWriter::width_of(const std::string& cell) const {
  return output_.columns() == 0 ? cell.size() : text_columns(cell);
}

void RowWriter::measure() {
  for (const auto& cells : cells_) {
    for (std::size_t i = 0; i < cells.size(); ++i)
      widths_[i] = std::max(widths_[i], width_of(cells[i]));
  }
}

// Returns by how much a table with these widths is wider than the terminal.
std::size_t RowWriter::excess(const std::vector<std::size_t>& widths) const {
  if (output_.columns() == 0) return 0;
  std::size_t sum = 0;
  for (const std::size_t width : widths) sum += width + 2;
  return sum - std::min(sum, output_.columns() + 2);
}

void RowWriter::drop_minor_columns() {
  for (std::size_t i = columns_.size(); i-- > 0 && excess(widths_) > 0;) {
    if (!columns_[i].is_minor || (columns_[i].cut_to > 0 && excess(cut_widths()) == 0)) continue;
    const auto place = static_cast<std::ptrdiff_t>(i);
    columns_.erase(columns_.begin() + place);
    widths_.erase(widths_.begin() + place);
    for (auto& cells : cells_) cells.erase(cells.begin() + place);
  }
}

std::vector<std::size_t> RowWriter::cut_widths() const {
  std::vector<std::size_t> widths = widths_;
  for (std::size_t left = excess(widths); left > 0; --left) {
    std::size_t* widest = nullptr;
    for (std::size_t i = 0; i < widths.size(); ++i) {
      const bool may_shrink = columns_[i].cut_to > 0 && widths[i] > columns_[i].cut_to;
      if (may_shrink && (widest == nullptr || widths[i] >= *widest)) widest = &widths[i];
    }
    if (widest == nullptr) break;
    --*widest;
  }
  return widths;
}

bool RowWriter::print_table() {
  std::exchange(first_, false) ? choose_columns() : measure();
  const std::vector<std::size_t> widths = cut_widths();
  for (auto& cells : cells_) {
    std::string line;
    for (std::size_t i = 0; i < cells.size(); ++i) {
      if (widths[i] < widths_[i]) cells[i] = fitted(cells[i], widths[i]);
      line += cells[i];
      if (i + 1 < cells.size()) line.append(widths[i] - width_of(cells[i]) + 2, ' ');
    }
    output_.write_line(line);
  }
  cells_.clear();
  return output_.ok();
}

bool print_object(Output& output, OutputFormat format, const Json& object) {
  if (format != OutputFormat::kTable) {
    output.write(json_text(object, format == OutputFormat::kJson ? 2 : -1) + "\n");
    return output.flush();
  }
  std::size_t width = 0;
  for (const auto& [key, value] : object.items()) width = std::max(width, key.size());
  for (const auto& [key, value] : object.items()) {
    output.write_line(key + std::string(width - key.size() + 2, ' ') + plain_text(value));
  }
  return output.flush();
}

std::string plain_text(const Json& value) {
  if (value.is_null()) return "-";
  if (value.is_boolean()) return value.get<bool>() ? "yes" : "no";
  if (value.is_string()) {
    const auto& text = value.get_ref<const std::string&>();
    return text.empty() ? "-" : text;
  }
  if (value.is_array()) {
    std::string text;
    for (const Json& item : value) text += (text.empty() ? "" : ",") + plain_text(item);
    return text.empty() ? "-" : text;
  }
  return json_text(value);
}

std::string one_line(std::string_view bytes) {
  if (bytes.ends_with('\n')) bytes.remove_suffix(1);
  std::string text;
  for (const char c : bytes) {
    switch (c) {
      case '\n':
        text += "\\n";
        break;
      case '\t':
        text += "\\t";
        break;
      case '\\':
        text += "\\\\";
        break;
      default:
        text += c;
    }
  }
  return text;
}

std::string json_text(const Json& value, int indent) {
  const std::string dumped = value.dump(indent, ' ', false, Json::error_handler_t::replace);
  // The library escapes only the controls below the blank. The others occur only inside strings.
  std::string text;
  for (std::string_view rest = dumped; !rest.empty();) {
    const auto* const plain_end =
        std::ranges::find_if(rest, [](unsigned char c) { return c >= 0x7f; });
    text.append(rest.begin(), plain_end);
    rest = {plain_end, rest.end()};
    if (rest.empty()) break;
    const std::string_view character = rest.substr(0, utf8_length(rest));
    text += is_control(character) ? json_escape(character) : std::string(character);
    rest.remove_prefix(character.size());
  }
  return text;
}

}  // namespace baton::commands
