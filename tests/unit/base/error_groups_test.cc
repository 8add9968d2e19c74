// Tests which dead tasks form a group, and which of them the group's id covers.
#include "common/base/error_groups.h"

#include "common/base/text/reason_pattern.h"
#include "tests/support/catch.h"

namespace baton::client::error_groups_test {
namespace {

using Pairs = std::vector<std::pair<std::string, std::string>>;
constexpr WallTime kNow{1'000'000};

TaskInfo dead_task(std::uint64_t stamp, std::string reason, std::string fingerprint = "") {
  TaskInfo task;
  task.task = TaskId(stamp);
  task.queue = "mail";
  task.type = "send";
  task.created = WallTime{static_cast<std::int64_t>(stamp)};
  task.reason = std::move(reason);
  task.fingerprint = std::move(fingerprint);
  task.death_stamp = stamp;
  task.dead_for = Millis(1000 - static_cast<std::int64_t>(stamp));
  return task;
}

TEST_CASE("reasons that differ only in addresses and ids are one error") {
  for (const auto& [a, b] :
       Pairs{{"the mail server refuses ada@a.invalid", "the mail server refuses bob.k@b.invalid"},
             {"SMTPRecipientsRefused: {'ada@a.org': (550, b'no')}",
              "SMTPRecipientsRefused: {'eve@b.org': (550, b'no')}"},
             {"404 Client Error for url: https://a.example/u/ada",
              "404 Client Error for url: https://b.example/u/bob?x=1"},
             {"No such customer: 'cus_NffrFeUfNVHibx'", "No such customer: 'cus_9s6XKzkNRiz8i3'"},
             {"order 01ARZ3NDEKTSV4RRFFQ69G5FAV is gone.",
              "order 01BX5ZZKBKACTAV9WEVGEMMVRZ is gone."},
             {"cannot reach db-a.example:5432", "cannot reach db-b.example:5433"},
             {"No such file: '/tmp/tmpabcd/a.pdf'", "No such file: '/tmp/tmpwxyz/b.pdf'"},
             {"<Order object at 0x7f3a10>", "<Order object at 0x7fbbcd>"},
             {"KeyError: 404", "KeyError: 503"},
             {"customer 404 has no cart", "customer 503 has no cart"}}) {
    CAPTURE(a, b);
    CHECK(error_pattern(a) == error_pattern(b));
  }
}

TEST_CASE("HTTP statuses, exit codes and classes stay apart") {
  for (const auto& [a, b] :
       Pairs{{"HTTP 404", "HTTP 503"},
             {"HttpError: 404", "HttpError: 503"},
             {"HTTP Error 500: failed", "HTTP Error 502: failed"},
             {"Request failed with status code 404", "Request failed with status code 503"},
             {"{statusCode=429}", "{statusCode=500}"},
             {"401 Client Error for url", "404 Client Error for url"},
             {"exit code 1: no", "exit code 2: no"},
             {"sqlite3.OperationalError: no", "sqlite3.IntegrityError: no"},
             {"S3UploadFailedError: no", "S3TransferFailedError: no"},
             {"no column created_at", "no column updated_at"}}) {
    CAPTURE(a, b);
    CHECK(error_pattern(a) != error_pattern(b));
  }
}

TEST_CASE("a fingerprint replaces the reason, and each function has its own groups") {
  ErrorGroups groups;
  groups.add(dead_task(20, "no user ada", "LookupError in find"), kNow);
  groups.add(dead_task(30, "no user bob", "LookupError in find"), kNow);
  groups.add(dead_task(10, "no user bob", "LookupError in load"), kNow);
  TaskInfo other = dead_task(5, "no user bob", "LookupError in find");
  other.type = "remind";
  groups.add(other, kNow);
  REQUIRE(groups.size() == 3);
  const ErrorGroup group = groups.largest(1, true).at(0);
  CHECK(group.id.count == 2);
  CHECK(group.example == TaskId(30));
  CHECK(group.reason == "no user bob");
  CHECK(group.varies);
  CHECK(group.first == WallTime{kNow.ms - 980});
  CHECK(group.last == WallTime{kNow.ms - 970});
}

TEST_CASE("a status that only the reason has splits the group of a fingerprint") {
  ErrorGroups groups;
  for (const char* reason :
       {"upstream returned HTTP 404", "upstream returned HTTP 503", "too many 502 error responses",
        "the query returned 250 rows", "the query returned 399 rows"})
    groups.add(dead_task(20, reason, "UpstreamError in fetch"), kNow);
  CHECK(groups.size() == 4);
}

TEST_CASE("a group's id covers the tasks that were counted, and no others") {
  TaskInfo old = dead_task(15, "no row 1");
  old.death_stamp = 0;
  old.token = Token(7);
  ErrorGroups groups;
  for (const TaskInfo& task : {dead_task(20, "no row 2"), old}) groups.add(task, kNow);
  const bool is_whole = GENERATE(true, false);
  const ErrorGroupId id =
      parse_error_group_id(to_string(groups.largest(1, is_whole).at(0).id)).value();
  CHECK(id.count == 2);
  CHECK(id.covers(dead_task(20, "no row 2")));
  CHECK(id.covers(old));
  CHECK_FALSE(id.covers(dead_task(21, "no row 3")));
  CHECK_FALSE(id.covers(dead_task(20, "another error")));
  CHECK(id.covers(dead_task(14, "no row 4")) == is_whole);
  old.token = Token(8);
  CHECK_FALSE(id.covers(old));
}

TEST_CASE("a task that dies between two pages of the list does not widen its group's id") {
  ErrorGroups groups;
  groups.add(dead_task(20, "no row 1"), kNow);  // The first page is read at 1000.
  TaskInfo late = dead_task(10, "no row 2");
  late.death_stamp = 1002;
  groups.add(late, kNow);
  const ErrorGroupId id = groups.largest(1, true).at(0).id;
  CHECK(id.count == 1);
  CHECK_FALSE(id.covers(dead_task(1001, "no row 3")));
}

TEST_CASE("a group's id must be whole") {
  for (const char* text :
       {"", "abc", "abc-4", "abc-4-", "abc-0-5", "abc-x-5", "a-1-2-3-4-5", "a b-1-2"})
    CHECK_FALSE(parse_error_group_id(text).ok());
  CHECK(parse_error_group_id(" ABC-4-5\n").ok());
}

}  // namespace
}  // namespace baton::client::error_groups_test
