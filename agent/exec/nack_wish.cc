#include "agent/exec/nack_wish.h"

#include "agent/exec/wish_lines.h"
#include "common/base/limits.h"
#include "common/base/text/plain_text.h"
#include "common/base/text/utf8.h"

namespace baton::exec {
namespace {

Status wish_reason(NackWish& wish, std::string_view text) {
  if (text.empty()) return {ErrorCode::kInvalidArgument, "gives no reason"};
  if (!is_utf8(text)) return {ErrorCode::kInvalidArgument, "is not UTF-8"};
  wish.reason = utf8_cut(text, kReasonBytesMax);
  return {};
}

Status wish_dead(NackWish& wish, std::string_view text) {
  if (!text.empty()) return {ErrorCode::kInvalidArgument, "has extra text after dead"};
  wish.options.dead = true;
  return {};
}

Status read_line(NackWish& wish, std::string_view line) {
  std::string_view rest = line;
  const std::string_view word = take_until(rest, ' ');
  if (word == "reason") return wish_reason(wish, trimmed(rest));
  if (word == "delay") return wish_delay(wish.options.delay, trimmed(rest));
  if (word == "dead") return wish_dead(wish, trimmed(rest));
  return {ErrorCode::kInvalidArgument, "is not one of: reason TEXT, delay DURATION, dead"};
}

}  // namespace

NackWish parse_nack_wish(std::string_view text) {
  NackWish wish;
  if (text.size() > kNackFileBytesMax) {
    wish.complaints.emplace_back("only the first 64 KiB are read");
    text = text.substr(0, kNackFileBytesMax);
  }
  while (!text.empty()) {
    const std::string_view line = trimmed(take_until(text, '\n'));
    if (line.empty()) continue;
    const Status read = read_line(wish, line);
    if (!read.ok()) wish.complaints.push_back(quoted(line) + " " + read.message());
  }
  if (wish.options.dead && wish.options.delay) {
    wish.complaints.emplace_back("the delay is ignored because the task is dead");
    wish.options.delay.reset();
  }
  return wish;
}

Result<ExitCodes> parse_exit_codes(std::string_view text) {
  ExitCodes codes;
  for (bool more = true; more;) {
    more = text.find(',') != std::string_view::npos;
    const std::string_view word = take_until(text, ',');
    const std::size_t code = parse_integer<std::size_t>(word).value_or(0);
    if (code < 1 || code > 255) {
      return Status(ErrorCode::kInvalidArgument,
                    quoted(word) + " is not an exit code from 1 to 255; expected CODE[,CODE...]");
    }
    codes.set(code);
  }
  return codes;
}

}  // namespace baton::exec
