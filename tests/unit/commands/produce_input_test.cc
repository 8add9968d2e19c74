// `baton produce` with real-world input files, and after an interruption.
#include <fstream>
#include <sstream>
#include <utility>

#include "agent/exec/temporary_folder.h"
#include "tests/support/catch.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

using namespace baton;
using namespace baton::commands;

namespace {

struct File {
  explicit File(const std::string& text) { std::ofstream(path) << text; }
  std::unique_ptr<exec::TemporaryFolder> folder =
      exec::TemporaryFolder::make("baton-test-").value();
  std::string path = folder->path() + "/tasks";
};

std::string payloads(const FakeCluster& cluster) {
  std::string all;
  for (const FakeCluster::Produced& produced : cluster.produced()) all += produced.payload;
  return all;
}

v1::Produced one_run(std::uint32_t count) {
  v1::Produced produced;
  produced.add_run()->set_count(count);
  produced.mutable_run(0)->set_first_task(FakeCluster::kFirstTask);
  return produced;
}

// Returns the words of the command that follows `before` in `text`.
std::vector<std::string> command_behind(const std::string& text, const std::string& before) {
  const std::size_t at = text.find(before);
  REQUIRE(at != std::string::npos);
  std::istringstream line(text.substr(at + before.size()));
  std::string all;
  std::getline(line >> std::ws, all);
  std::istringstream rest(all);
  std::vector<std::string> words;
  for (std::string word; rest >> word;) words.push_back(word);
  REQUIRE(words.at(0) == "baton");
  words.erase(words.begin());
  return words;
}

}  // namespace

TEST_CASE("after a wrong line the command that is printed makes the rest, and nothing twice") {
  FakeCluster cluster;
  File file("{\"payload\":\"a\"}\n{\"payload\":\"b\"}\nnonsense\n{\"payload\":\"d\"}\n\n");
  const Ran broken = run_baton({"produce", "-q", "mail", "--json-lines", file.path}, &cluster);
  CHECK(broken.code == 8);
  CHECK(payloads(cluster) == "ab");
  CHECK(has(broken.err, "line 3 of " + file.path));

  std::ofstream(file.path) << "{\"payload\":\"a\"}\n{\"payload\":\"b\"}\n{\"payload\":\"c\"}\n"
                              "{\"payload\":\"d\"}\n\n";
  const Ran rest = run_baton(command_behind(broken.err, "To continue:"), &cluster);
  CHECK(rest.code == 0);
  CHECK(rest.err.empty());
  CHECK(payloads(cluster) == "abcd");
}

TEST_CASE("an empty variable in place of a key makes no task, and says which flag it was") {
  FakeCluster cluster;
  const Ran ran = run_baton({"produce", "-q", "pay", "--key=", "order.json"}, &cluster);
  CHECK(ran.code == 2);
  CHECK(has(ran.err, "--key: the value must not be empty"));
}

TEST_CASE("a key whose task will not run causes a warning") {
  for (const auto& over :
       std::vector<std::pair<v1::TaskState, std::string>>{{v1::DEAD, "is dead\n"},
                                                          {v1::CANCELLED, "is cancelled\n"},
                                                          {v1::QUARANTINED, "is quarantined\n"},
                                                          {v1::HELD, "is held\n"}}) {
    FakeCluster cluster;
    cluster.on_produce = [state = over.first](const v1::Produce&) {
      v1::Produced produced = one_run(1);
      produced.mutable_run(0)->set_duplicate(true);
      produced.mutable_run(0)->set_state(state);
      return produced;
    };
    const Ran ran = run_baton({"produce", "-q", "pay", "--key", "k"}, &cluster, "x\n");
    CHECK(ran.code == 0);
    CHECK(ran.out == "17592186044417\n");
    CHECK(has(ran.err, "nothing will run for task 17592186044417"));
    CHECK(has(ran.err, over.second));
    const Ran copy =
        run_baton({"task", "retry", "17592186044419", "-q", "pay", "--key", "k"}, &cluster);
    CHECK(copy.code == 0);
    CHECK(has(copy.err, "nothing will run for task 17592186044417"));
  }
}

TEST_CASE("a named run gives its tasks keys, which a second one repeats") {
  FakeCluster cluster;
  File file("a\nb\n");
  const std::vector<std::string> words{"produce", "-q", "mail", "--resume", "xmas", file.path};
  CHECK(run_baton(words, &cluster).code == 0);
  CHECK(run_baton(words, &cluster).code == 0);
  std::vector<std::string> keys;
  for (const FakeCluster::Produced& produced : cluster.produced())
    for (const v1::TaskOptions& options : produced.message.options()) keys.push_back(options.key());
  const std::string key = "xmas:" + file.path + ":";
  CHECK(keys == std::vector<std::string>{key + "1", key + "2", key + "1", key + "2"});
}

TEST_CASE("Windows text files give the expected tasks") {
  FakeCluster cluster;
  CHECK(run_baton({"produce", "-q", "mail"}, &cluster, "\xef\xbb\xbfone\r\ntwo\r\n").code == 0);
  CHECK(payloads(cluster) == "onetwo");
  CHECK(run_baton({"produce", "-q", "mail", "--exact-lines"}, &cluster, "\xef\xbb\xbfx\r\n").code ==
        0);
  CHECK(payloads(cluster) == "onetwo\xef\xbb\xbfx\r");
}

TEST_CASE("ids may come from a Windows text file") {
  FakeCluster cluster;
  const std::string ids =
      "\xef\xbb\xbf"
      "17592186044417\r\n17592186044418\r\n";
  const Ran ran = run_baton({"task", "cancel", "-", "--yes"}, &cluster, ids);
  CHECK(ran.code == 0);
  REQUIRE(cluster.acts().size() == 1);
  CHECK(cluster.acts()[0].task_size() == 2);
}
