#include "agent/exec/child_files.h"

#include <array>
#include <csignal>
#include <filesystem>
#include <fstream>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>

#include "common/base/limits.h"
#include "tests/support/catch.h"

using namespace baton;
using namespace baton::exec;

namespace {

void write(const std::string& path, const std::string& text) {
  std::ofstream(path + ".new") << text;
  std::filesystem::rename(path + ".new", path);
}

client::Delivery task_of(std::uint64_t token, const std::string& checkpoint = "") {
  client::Delivery task;
  task.token = Token(token);
  task.checkpoint = checkpoint;
  return task;
}

std::string read(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

TEST_CASE("a line of progress is a percentage and a text, or one of them") {
  CHECK(parse_progress("40 page 4\n").percent == 40U);
  CHECK(parse_progress("40 page 4\n").text == "page 4");
  CHECK(parse_progress("100%\n").percent == 100U);
  CHECK(parse_progress("7%  almost").text == "almost");
  CHECK_FALSE(parse_progress("page 4\nand more").percent.has_value());
  CHECK(parse_progress("page 4\nand more").text == "page 4");
  CHECK_FALSE(parse_progress("101 dalmatians").percent.has_value());
  CHECK(parse_progress("101 dalmatians").text == "101 dalmatians");
  CHECK(parse_progress("4pages").text == "4pages");
  for (const char* line : {"42.5% a", "42.99 a", " 42%\ta", "42,5 % a", "042 a"}) {
    CAPTURE(line);
    CHECK(parse_progress(line).percent == 42U);
    CHECK(parse_progress(line).text == "a");
  }
  CHECK(parse_progress(".5").percent == 0U);
  for (const char* line : {"1,000 rows", "1.2.3 a", "1. step", "4..5", "%", "99999999999999"}) {
    CAPTURE(line);
    CHECK_FALSE(parse_progress(line).percent.has_value());
    CHECK(parse_progress(line).text == line);
  }
  CHECK(parse_progress("").text.empty());
  CHECK(parse_progress("\xff\xfe").text.empty());
  // Cutting never splits a character.
  CHECK(parse_progress(std::string(199, 'x') + "\xc3\xa4").text == std::string(199, 'x'));
}

TEST_CASE("what a command writes is seen once, and what was there is not") {
  auto files = ChildFiles::make();
  REQUIRE(files.ok());
  std::string complaint;
  const auto paths = files.value()->open(task_of(7, "saved before"), complaint);
  CHECK(read(paths.checkpoint) == "saved before");
  CHECK_FALSE(std::filesystem::exists(paths.progress));
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());

  write(paths.checkpoint, "saved now");
  const auto first = files.value()->look(Token(7), complaint);
  REQUIRE(first.has_value());
  CHECK(first->checkpoint == "saved now");
  CHECK(first->text.empty());
  write(paths.progress, "50 half\n");
  const auto second = files.value()->look(Token(7), complaint);
  REQUIRE(second.has_value());
  CHECK(second->percent == 50U);
  CHECK_FALSE(second->checkpoint.has_value());
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());
  CHECK(complaint.empty());
}

TEST_CASE("the progress of an attempt before is there, and is saved when it says something else") {
  auto files = ChildFiles::make();
  std::string complaint;
  client::Delivery task = task_of(7);
  task.percent = 40;
  task.progress = "page 4";
  const auto paths = files.value()->open(task, complaint);
  CHECK(read(paths.progress) == "40 page 4\n");
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());
  write(paths.progress, "40 page 4\n");
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());

  // Overwrite the file immediately, keeping its size.
  std::ofstream(paths.progress) << "41 page 5\n";
  const auto change = files.value()->look(Token(7), complaint);
  REQUIRE(change.has_value());
  CHECK(change->percent == 41U);
  CHECK(change->text == "page 5");
  CHECK_FALSE(change->checkpoint.has_value());
  std::filesystem::remove(paths.progress);
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());
}

TEST_CASE("a checkpoint that is changed at once, to as many bytes, is saved") {
  auto files = ChildFiles::make();
  std::string complaint;
  const auto paths = files.value()->open(task_of(7, "page 4"), complaint);
  std::ofstream(paths.checkpoint) << "page 5";
  CHECK(files.value()->look(Token(7), complaint)->checkpoint == "page 5");
}

TEST_CASE("progress is written as it is read") {
  CHECK(progress_line({}, "").empty());
  CHECK(progress_line(7, "") == "7\n");
  CHECK(progress_line({}, "page 4") == "page 4\n");
  const client::Progress both = parse_progress(progress_line(100, "done"));
  CHECK(both.percent == 100U);
  CHECK(both.text == "done");
}

TEST_CASE("an empty line of progress says nothing") {
  auto files = ChildFiles::make();
  std::string complaint;
  const auto paths = files.value()->open(task_of(7), complaint);
  write(paths.progress, "\n");
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());
}

TEST_CASE("deleting the checkpoint file clears the checkpoint") {
  auto files = ChildFiles::make();
  std::string complaint;
  const auto paths = files.value()->open(task_of(7, "saved before"), complaint);
  std::filesystem::remove(paths.checkpoint);
  CHECK(files.value()->look(Token(7), complaint)->checkpoint == "");
}

TEST_CASE("a checkpoint that is too large is complained about once and not saved") {
  auto files = ChildFiles::make();
  std::string complaint;
  const auto paths = files.value()->open(task_of(7), complaint);
  write(paths.checkpoint, std::string(kResultBytesMax + 1, 'x'));
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());
  CHECK(complaint.find("1 MiB") != std::string::npos);
  complaint.clear();
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());
  CHECK(complaint.empty());
}

TEST_CASE("the nack file is parsed, and removed when the claim ends") {
  auto files = ChildFiles::make();
  std::string complaint;
  const auto paths = files.value()->open(task_of(7), complaint);
  CHECK_FALSE(files.value()->nack_wish(Token(7)).options.dead);
  write(paths.nack, "dead\nreason no such address\n");
  CHECK(files.value()->nack_wish(Token(7)).options.dead);
  CHECK(files.value()->nack_wish(Token(7)).reason == "no such address");
  CHECK_FALSE(files.value()->nack_wish(Token(8)).options.dead);
  files.value()->close(Token(7));
  CHECK_FALSE(std::filesystem::exists(paths.nack));
  CHECK_FALSE(files.value()->nack_wish(Token(7)).options.dead);
}

TEST_CASE("a removed folder is recreated and clears no checkpoint") {
  auto files = ChildFiles::make();
  std::string complaint;
  const auto paths = files.value()->open(task_of(7, "saved before"), complaint);
  std::filesystem::remove_all(files.value()->folder());
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());
  write(paths.checkpoint, "saved now");
  write(paths.nack, "dead\n");
  CHECK(files.value()->look(Token(7), complaint)->checkpoint == "saved now");
  CHECK(files.value()->nack_wish(Token(7)).options.dead);
  std::filesystem::remove_all(files.value()->folder());
  CHECK(read(files.value()->open(task_of(8, "another"), complaint).checkpoint) == "another");
  CHECK(complaint.empty());
}

TEST_CASE("files in use are touched so that cleaners skip them") {
  auto files = ChildFiles::make();
  std::string complaint;
  const auto paths = files.value()->open(task_of(7, "saved before"), complaint);
  const auto used_at = [](const std::string& path) {
    struct stat info{};
    REQUIRE(::stat(path.c_str(), &info) == 0);
    return info.st_atim.tv_sec;
  };
  const std::array<timespec, 2> long_ago{{{1'000'000, 0}, {0, UTIME_OMIT}}};
  for (const std::string& path : {paths.checkpoint, files.value()->folder()}) {
    REQUIRE(::utimensat(AT_FDCWD, path.c_str(), long_ago.data(), 0) == 0);
    REQUIRE(used_at(path) == 1'000'000);
  }
  files.value()->keep_fresh(MonoTime(std::chrono::hours(1)));
  CHECK(used_at(paths.checkpoint) > 1'000'000);
  CHECK(used_at(files.value()->folder()) > 1'000'000);
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());  // Not a change.
}

TEST_CASE("a temporary folder is locked, which keeps systemd-tmpfiles out of it") {
  auto folder = TemporaryFolder::make("baton-test-").value();
  const auto locked = [&] {
    const int cleaner = ::open(folder->path().c_str(), O_RDONLY | O_DIRECTORY);
    const bool taken = ::flock(cleaner, LOCK_EX | LOCK_NB) == 0;
    ::close(cleaner);
    return !taken;
  };
  CHECK(locked());
  CHECK_FALSE(folder->restore());
  std::filesystem::remove(folder->path());
  CHECK(folder->restore());
  CHECK(locked());
}

TEST_CASE("a failed write is reported and leaves no partial file") {
  auto files = ChildFiles::make();
  std::string complaint;
  rlimit before{};
  ::getrlimit(RLIMIT_FSIZE, &before);
  const auto ignored = std::signal(SIGXFSZ, SIG_IGN);
  const rlimit small{1000, before.rlim_max};
  ::setrlimit(RLIMIT_FSIZE, &small);
  const auto paths = files.value()->open(task_of(7, std::string(5000, 'x')), complaint);
  ::setrlimit(RLIMIT_FSIZE, &before);
  std::signal(SIGXFSZ, ignored);
  CHECK(complaint.find("cannot write") != std::string::npos);
  CHECK_FALSE(std::filesystem::exists(paths.checkpoint));
  CHECK_FALSE(files.value()->look(Token(7), complaint).has_value());  // The saved state stays.
}

TEST_CASE("a pipe in the place of a file is not waited for") {
  auto files = ChildFiles::make();
  std::string complaint;
  const auto paths = files.value()->open(task_of(7), complaint);
  for (const std::string& path : {paths.progress, paths.checkpoint, paths.nack})
    REQUIRE(::mkfifo(path.c_str(), S_IRWXU) == 0);
  files.value()->look(Token(7), complaint);
  CHECK_FALSE(files.value()->nack_wish(Token(7)).options.dead);
}

TEST_CASE("claims do not see each other's files, and nothing is left behind") {
  std::string folder;
  {
    auto files = ChildFiles::make();
    std::string complaint;
    const auto first = files.value()->open(task_of(1), complaint);
    const auto second = files.value()->open(task_of(2), complaint);
    folder = std::filesystem::path(first.progress).parent_path();
    write(first.progress, "1");
    CHECK_FALSE(files.value()->look(Token(2), complaint).has_value());
    CHECK(files.value()->look(Token(1), complaint).has_value());
    files.value()->close(Token(1));
    CHECK_FALSE(std::filesystem::exists(first.progress));
    CHECK_FALSE(files.value()->look(Token(1), complaint).has_value());
    write(second.progress, "1");
  }
  CHECK_FALSE(std::filesystem::exists(folder));
}
