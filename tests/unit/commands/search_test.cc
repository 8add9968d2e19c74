// `--where` against a fake manager whose search never ends, and the short forms of tables.
#include <csignal>
#include <cstdint>
#include <functional>

#include <unistd.h>

#include "common/base/features.h"
#include "programs/baton/kit/short_text.h"
#include "tests/support/catch.h"
#include "tests/unit/commands/fake_answers.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

namespace search_test {

using namespace baton;
using namespace baton::commands;

// The first page has a hit, and the others are empty. `at_third` may change the third.
void search_endlessly(FakeCluster& cluster, const std::function<void(v1::Answer&)>& at_third) {
  cluster.features = {std::string(kApplications)};
  cluster.on_query = [at_third, pages = std::uint64_t{0}](const v1::Query&) mutable {
    v1::Answer answer;
    v1::TaskPage& page = *answer.mutable_tasks();
    if (++pages == 1) *page.add_task() = found(v1::DONE).task();
    page.set_next(std::to_string(pages));
    page.mutable_search()->set_searched(500);
    page.mutable_search()->set_percent(12);
    page.mutable_search()->set_back_to_wall_ms(86'400'000);
    if (pages == 3) at_third(answer);
    return answer;
  };
}

const std::string kStopped =
    "stopped at 12%: searched 500 payloads back to 1970-01-02T00:00:00.000Z, found 1\n";

TEST_CASE("Ctrl-C stops a search, keeps its hits, and says how far it came") {
  FakeCluster cluster;
  search_endlessly(cluster, [](v1::Answer&) { ::kill(::getpid(), SIGINT); });
  const Ran ran = run_baton({"task", "ls", "--where", "customer=4711", "-o", "json"}, &cluster);
  CHECK(ran.code == 130);
  CHECK(Json::parse(ran.out).at(0)["id"] == kTask);
  CHECK(ran.err == kStopped);
}

TEST_CASE("a search that fails on its way keeps its hits, and is partly done") {
  FakeCluster cluster;
  search_endlessly(cluster, [](v1::Answer& answer) { answer.set_code(v1::INTERNAL); });
  const Ran ran = run_baton({"task", "ls", "--where", "customer=4711"}, &cluster);
  CHECK(ran.code == 8);
  CHECK(has(ran.out, kTask));
  CHECK(ran.err.starts_with("error: internal"));
  CHECK(ran.err.ends_with(kStopped));
}

TEST_CASE("an old manager is not asked to search, since it would list every task") {
  FakeCluster cluster;
  CHECK(run_baton({"dead", "purge", "-q", "mail", "--where", "a=1", "--yes"}, &cluster).code == 1);
  CHECK(cluster.queries().empty());
  CHECK(cluster.acts().empty());
}

TEST_CASE("a text is cut by the columns that it takes, and a call keeps its bracket") {
  CHECK(fitted("größe", 5) == "größe");
  CHECK(fitted("größer", 5) == "größ…");
  CHECK(fitted("日本語です", 6) == "日本…");
  CHECK(fitted("send(customer=4711)", 12) == "send(custo…)");
  CHECK(fitted("send_invoice(a=1)", 6) == "send…");
}

TEST_CASE("a duration is rounded to one unit") {
  CHECK(rounded(Millis(999)) == "999ms");
  CHECK(rounded(Millis(1550)) == "1.5s");
  CHECK(rounded(Millis(59'900)) == "59s");
  CHECK(rounded(Millis(7'200'000)) == "2h");
}

}  // namespace search_test
