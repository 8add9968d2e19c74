// Filling a page of a log with the text of its chunks.
#include "manager/core/log_text.h"

#include <vector>

#include "common/base/limits.h"
#include "common/base/log_chunk.h"
#include "tests/support/catch.h"

namespace baton::manager::log_text_test {
namespace {

LogPiece log_part(std::uint64_t from, std::uint64_t to,
                  LogPiece::Kind kind = LogPiece::Kind::kStored) {
  return {kind, 1, {Token(7), from}, to - from};
}

std::string chunk_with(std::string_view text) {
  std::string runs;
  append_log_run(runs, {LogStream::kStdout, text});
  return encode_log_chunk(0, runs);
}

TEST_CASE("an omission in a log splits no character, and every byte is accounted for") {
  LogPage plan;
  plan.pieces = {log_part(0, 4), log_part(4, 11, LogPiece::Kind::kOmitted), log_part(11, 15)};
  const std::string chunk = chunk_with("€€€€€");
  const LogPage page = with_log_text(plan, std::vector<std::string>{chunk, "", chunk});
  REQUIRE(page.pieces.size() == 3);
  CHECK(page.pieces[0].text == "€€");
  CHECK(page.pieces[1].length == 6);
  CHECK(page.pieces[2].text == "€");
}

TEST_CASE("a chunk of a log that is missing, cut off or too short is unavailable") {
  LogPage plan;
  plan.pieces = {log_part(0, 4)};
  for (const std::string& chunk :
       {std::string(), chunk_with("four").substr(0, 5), chunk_with("two")})
    CHECK(with_log_text(plan, {&chunk, 1}).pieces.at(0).kind == LogPiece::Kind::kUnavailable);
}

TEST_CASE("a page of a log that changes streams very often is cut short") {
  std::string runs;
  for (int i = 0; i < 3000; ++i)
    append_log_run(runs, {i % 2 == 0 ? LogStream::kStdout : LogStream::kStderr, "x"});
  const LogPage page = with_log_text({{log_part(0, 3000)}, false, true, Token()},
                                     std::vector{encode_log_chunk(0, runs)});
  CHECK(page.pieces.back().end().offset == kBatchItemsMax);
  CHECK(page.pieces.back().kind == LogPiece::Kind::kStderr);
  CHECK((page.more && !page.ended));
}

}  // namespace
}  // namespace baton::manager::log_text_test
