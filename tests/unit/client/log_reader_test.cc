// Reading a log of which a part is unavailable.
#include "client/admin/log_reader.h"

#include "common/base/features.h"
#include "common/base/wire/wire_log.h"
#include "tests/unit/client/fake_manager.h"

namespace baton::client {
namespace {

TEST_CASE_METHOD(ClientWorld, "a log reader asks twice before it calls text unavailable") {
  manager().announce(kAgents);
  const auto reader = std::make_shared<LogReader>(
      context().loop, client().admin(), LogReader::Options{.task = TaskId(17), .timeout = 5s});
  const LogPiece gap{LogPiece::Kind::kUnavailable, 1, {Token(71), 0}, 80};
  v1::Answer answer;
  baton::to_wire(LogPage{{gap}, false, true, Token()}, answer.mutable_log());
  std::vector<LogPage> pages;
  for (std::size_t read = 1; read <= 2; ++read) {
    reader->next([&](const Result<LogPage>& page) { pages.push_back(page.value()); });
    manager().expect(v1::QUERY).answer(v1::ANSWER, answer);
    run_until([&] { return pages.size() == read; });
  }
  CHECK(pages[0].pieces.empty());
  CHECK(pages[0].more);
  CHECK_FALSE(pages[0].ended);
  CHECK(pages[1].pieces.size() == 1);
  CHECK(pages[1].ended);
}

}  // namespace
}  // namespace baton::client
