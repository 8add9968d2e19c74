// Tests which reasons count as the same error.
#include "client/admin/reason_groups.h"

#include "tests/support/catch.h"

namespace baton::client::reason_groups_test {
namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;

TEST_CASE("reasons that differ only in numbers have one pattern") {
  for (const auto& [a, b] :
       Pairs{{"timeout after 2 s", "timeout after 1.5 s"},
             {"exit code 1: no row 7 in user42", "exit code 1: no row -120 in user7"},
             {"took 12ms", "took 3.25ms"},
             {"object at 0x7f3a9c>", "object at 0x10>"},
             {"10.0.0.1:80 refused.", "192.168.7.20:5432 refused."},
             {"no 123e4567-e89b-12d3-a456-426614174000", "no abcdefab-cafe-4bad-beef-00000000000f"},
             {"at 2026-12-24T18:00:00Z", "at 2027-01-02T03:04:05.678Z"},
             {"caf\xe9 1", "caf\xef\xbf\xbd 2"},
             {"a\xf0\x9f long end", "a\xef\xbf\xbd long end"}}) {
    CHECK(reason_pattern(a) == reason_pattern(b));
    const std::string common = common_text(reason_pattern(a));
    CHECK_FALSE(common.empty());
    CHECK_THAT(a, Catch::Contains(common));
    CHECK_THAT(b, Catch::Contains(common));
  }
}

TEST_CASE("exit codes, signals and words keep reasons apart") {
  for (const auto& [a, b] : Pairs{{"exit code 1", "exit code 2"},
                                  {"exit code 1: no row 7", "exit code 12: no row 7"},
                                  {"killed by signal 9", "killed by signal 11"},
                                  {"returned exit status 1.", "returned exit status 2."},
                                  {"exit code 1: ZeroDivisionError", "exit code 1"},
                                  {"bad face", "bad feed"},
                                  {"任务 1", "文件 1"},
                                  {"", "7"}})
    CHECK(reason_pattern(a) != reason_pattern(b));
}

}  // namespace
}  // namespace baton::client::reason_groups_test
