#include "common/base/text/call_text.h"

#include <algorithm>
#include <array>
#include <utility>

#include "common/base/text/json_reader.h"
#include "common/base/text/json_string.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"
#include "common/base/text/visible.h"

namespace baton {
namespace {

constexpr std::string_view kLeftOut = "\xe2\x80\xa6";  // U+2026
constexpr std::string_view kMask = "***";

// Copies JSON in a short form. Each write returns false once the text has ended or the room is used up.
class ArgumentWriter {
 public:
  ArgumentWriter(std::string_view payload, std::size_t width) : json_(payload), width_(width) {}

  // Returns nothing if the payload is not JSON.
  std::optional<std::string> write() && {
    const bool has_names = json_.take('{');
    const bool has_parts = has_names || json_.peek() == '[';
    const bool is_whole =
        (has_names ? write_members("=", 1) : write_value(0)) && json_.expect_end();
    if (is_whole) return std::move(out_);
    if (!has_parts) return std::nullopt;
    return std::move(out_.append(kLeftOut).append(closers_));
  }

  static std::string quoted(std::string_view text, std::size_t width) {
    std::string out;
    const std::string_view shown = utf8_cut(text, width);
    if (contains_secret(shown) || (shown.contains("://") && contains_secret(text)))
      return std::string(kMask);
    append_json_string(out, std::string(shown).append(shown.size() < text.size() ? kLeftOut : ""));
    return out;
  }

 private:
  static constexpr std::size_t kValueBytesMax = 40;
  static constexpr std::size_t kItemsMax = 5;
  static constexpr int kDepthMax = 3;

  bool skip_value(std::string_view instead) {
    std::string skipped;
    if (!json_.read_value(skipped)) return false;
    out_ += instead;
    return true;
  }

  bool write_value(int depth) {
    const char first = json_.peek();
    if (first != '{' && first != '[') {
      std::string value;
      if (!(first == '"' ? json_.read_string(value) : json_.read_value(value))) return false;
      if (first == '"') {
        out_ += quoted(value, kValueBytesMax);
      } else {
        out_.append(value, 0, kValueBytesMax).append(value.size() > kValueBytesMax ? kLeftOut : "");
      }
      return true;
    }
    const char closer = first == '{' ? '}' : ']';
    out_ += first;
    closers_.insert(0, 1, closer);
    if (depth >= kDepthMax) {
      if (!skip_value(kLeftOut)) return false;
    } else if (!json_.take(first) ||
               !(first == '{' ? write_members(": ", depth + 1) : write_items(depth + 1))) {
      return false;
    }
    closers_.erase(0, 1);
    out_ += closer;
    return true;
  }

  bool write_members(std::string_view sign, int depth) {
    if (json_.take('}')) return true;
    for (std::string_view comma; comma.empty() || json_.take(','); comma = ", ") {
      out_ += comma;
      std::string name;
      if (out_.size() >= width_ || !json_.read_string(name) || !json_.take(':')) return false;
      out_.append(utf8_cut(name, kValueBytesMax)).append(sign);
      if (!(is_secret_name(name) ? skip_value(kMask) : write_value(depth))) return false;
    }
    return json_.take('}');
  }

  bool write_items(int depth) {
    if (json_.take(']')) return true;
    for (std::size_t i = 0; i == 0 || json_.take(','); ++i) {
      if (i > 0 && i <= kItemsMax) out_ += ", ";
      if (out_.size() >= width_) return false;
      if (!(i < kItemsMax ? write_value(depth) : skip_value(i == kItemsMax ? kLeftOut : "")))
        return false;
    }
    return json_.take(']');
  }

  JsonReader json_;
  const std::size_t width_;
  std::string out_;
  std::string closers_;  // Of the open lists and objects, from the inside.
};

std::string arguments_text(std::string_view payload, std::size_t width) {
  if (payload.starts_with("\xef\xbb\xbf")) payload.remove_prefix(3);  // A byte order mark.
  payload = trimmed(utf8_cut(payload, kCallPayloadBytes));
  if (payload.empty()) return "";
  if (auto arguments = ArgumentWriter(payload, width).write()) return std::move(*arguments);
  const std::string_view start = utf8_cut(payload, width);
  const bool is_text = is_utf8(start) && !start.contains('\0');
  return is_text ? ArgumentWriter::quoted(payload, width / 2) : std::string(kLeftOut);
}

}  // namespace

std::string call_text(std::string_view type, std::optional<std::string_view> payload,
                      std::size_t width) {
  const std::string arguments = payload ? arguments_text(*payload, width) : std::string(kLeftOut);
  return visible(std::string(type) + "(" + arguments + ")");
}

bool contains_secret(std::string_view text) {
  constexpr std::array<std::string_view, 3> kSigns{"Bearer ", "?key=", "&key="};
  if (std::ranges::any_of(kSigns, [&](auto sign) { return text.contains(sign); })) return true;
  for (std::string_view rest = text; rest.contains("://");) {
    rest.remove_prefix(rest.find("://") + 3);
    const std::string_view host = rest.substr(0, rest.find_first_of("/ "));
    if (host.contains('@') && host.substr(0, host.rfind('@')).contains(':')) return true;
  }
  for (std::size_t sign = 0; (sign = text.find_first_of("=:")) != std::string_view::npos;) {
    const std::string_view before = trimmed(text.substr(0, sign));
    if (is_secret_name(before.substr(before.find_last_of(" ?&;,{") + 1))) return true;
    text.remove_prefix(sign + 1);
  }
  return false;
}

bool is_secret_name(std::string_view name) {
  constexpr std::array<std::string_view, 14> kParts{
      "password", "passwd",     "passphrase", "secret",     "token",
      "apikey",   "accesskey",  "privatekey", "credential", "authorization",
      "cookie",   "cardnumber", "creditcard", "sessionid"};
  constexpr std::array<std::string_view, 10> kWords{"pwd", "pass", "auth", "pin", "otp",
                                                    "cvv", "cvc",  "ssn",  "jwt", "dsn"};
  std::string letters;
  std::string words = " ";  // "dbPass" and "DB_PASS" both become " db pass ".
  char before = 0;
  for (const char c : name) {
    const bool is_capital = c >= 'A' && c <= 'Z';
    const bool is_letter = is_capital || (c >= 'a' && c <= 'z');
    if (!is_letter || (is_capital && before >= 'a' && before <= 'z')) words += ' ';
    if (is_letter) {
      letters += c;
      words += c;
    }
    before = c;
  }
  letters = lower_case(letters);
  words = lower_case(words) + ' ';
  // "stripe_key" is a secret. A bare "key" and these are what people look for.
  constexpr std::array<std::string_view, 11> kHarmlessKeys{
      "order", "fair",    "idempotency", "routing", "cache", "partition",
      "sort",  "primary", "object",      "file",    "s"};  // The last is that of "s3_key".
  std::string_view kind = trimmed(words);
  const bool ends_with_key = kind.ends_with(" key");
  if (ends_with_key) kind = trimmed(kind.substr(0, kind.rfind(' ')));
  const bool is_key =
      ends_with_key && !std::ranges::contains(kHarmlessKeys, kind.substr(kind.rfind(' ') + 1));
  return is_key || std::ranges::any_of(kParts, [&](auto part) { return letters.contains(part); }) ||
         std::ranges::any_of(
             kWords, [&](auto word) { return words.contains(" " + std::string(word) + " "); });
}

}  // namespace baton
