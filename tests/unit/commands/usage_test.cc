// Usage errors and help of all commands.

#include "tests/support/catch.h"
#include "tests/unit/commands/fake_answers.h"
#include "tests/unit/commands/fake_cluster.h"
#include "tests/unit/commands/printed_text.h"

using namespace baton;
using namespace baton::commands;

TEST_CASE("wrong usage is exit code 2, says why, and asks nobody") {
  FakeCluster cluster;
  const std::vector<std::vector<std::string>> wrong = {
      {"produce", "-q", "mail", "--priority", "11"},
      {"produce", "-q", "mail", "--delay", "5s", "--at", "+5s"},
      {"produce", "-q", "mail", "--parent", kTask},
      {"produce", "-q", "mail", "--token", "5"},
      {"produce", "-q", "mail", "--with-completion"},
      {"produce", "-q", "mail", "--child", "--parent", kTask, "--token", "5"},
      {"produce", "-q", "mail", "--json-lines", "--file-per-task"},
      {"produce", "-q", "mail", "--wait", "soon"},
      {"produce", "-q", "mail", "--prioritty", "5"},
      {"consume", "-q", "mail", "--lease", "1s"},
      {"consume", "-q", "mail", "--lease", "13h"},
      {"consume", "-q", "mail", "--result-type", "text/plain"},
      {"task", "cancel"},
      {"task", "cancel", "5"},
      {"task", "cancel", kTask, "--reason", std::string(1025, 'x')},
      {"task", "cancel", kTask, "--dry-run", "--yes"},
      {"task", "cancle", kTask},
      {"task", "show", kTask, kTask},
      {"task", "wait"},
      {"task", "retry", kTask, "--priority", "0"},
      {"task", "retry", kTask, "--with-completion"},
      {"task", "retry", kTask, "17592186044418", "--key", "k", "--yes"},
      {"task", "ls", "-q", "mail", "--state", "redy"},
      {"task", "ls", "-q", "mail", "--limit", "0"},
      {"task", "ls", "-q", "mail", "--limit", "5", "--all"},
      {"task", "ls", "-q", "mail", "--min-attempts", "0"},
      {"task", "ls", "-q", "mail", "--older-than", "long"},
      {"dead", "redrive"},
      {"dead", "redrive", kTask, "-q", "mail"},
      {"dead", "redrive", kTask, "--reason", "x"},
      {"dead", "redrive", "-q", "mail", "--rate", "0", "--yes"},
      {"dead", "redrive", "-q", "mail", "--rate", "fast", "--yes"},
      {"dead", "purge", "-q", "no spaces", "--yes"},
      {"queue", "set", "mail"},
      {"queue", "set", "--lease", "1m"},
      {"queue", "set", "mail", "--lease", "1s"},
      {"queue", "set", "mail", "--max-attempts", "0"},
      {"queue", "set", "mail", "--backoff", "1h..10s"},
      {"queue", "set", "mail", "--key-window", "5s"},
      {"queue", "set", "mail", "--weight", "101"},
      {"queue", "pause", "mail", "--until", "later"},
      {"queue", "pause", "mail", "--until", "2020-01-01T00:00:00Z"},
      {"queue", "set", "mail", "--backoff", "1s..2s", "--backoff-max", "2s"},
      {"dead", "ls", "-q", "mail", "--order-key", "\xff"},
      {"produce", "-q", "mail", "--order-key", "\xff"},
      {"queue", "pause", "no spaces"},
      {"queue", "show"}};
  for (const auto& words : wrong) {
    std::string line;
    for (const std::string& word : words) line += " " + word.substr(0, 40);
    INFO("baton" << line);
    const Ran ran = run_baton(words, &cluster, "x\n");
    CHECK(ran.code == 2);
    CHECK(has(ran.err, "error: "));
    CHECK(ran.out.empty());
  }
  CHECK(cluster.produced().empty());
  CHECK(cluster.acts().empty());
  CHECK(cluster.queries().empty());
}

TEST_CASE("a mistyped flag or verb gets a suggestion") {
  CHECK(has(run_baton({"produce", "-q", "mail", "--prioritty", "5"}).err,
            "did you mean '--priority'"));
  CHECK(has(run_baton({"queue", "set", "mail", "--max-attemps=5"}).err,
            "did you mean '--max-attempts'"));
  CHECK(has(run_baton({"task", "cancle", kTask}).err, "did you mean 'cancel'"));
  CHECK_FALSE(has(run_baton({"produce", "-q", "mail", "--nothing-like-it"}).err, "did you mean"));
  // The required flag is only mistyped.
  CHECK(has(run_baton({"consume", "--quue", "mail"}).err,
            "'--quue' is not a flag of this command; did you mean '--queue'"));
  CHECK(has(run_baton({"task", "ls", "--nothing-like-it", "--quue", "mail"}).err,
            "did you mean '--queue'"));
  // Flags before the verb and flags after -- are not reported as unknown.
  CHECK_FALSE(has(run_baton({"--verbose", "fsck"}).err, "not a flag"));
  CHECK_FALSE(has(run_baton({"fence", "--", "ship", "--fast"}).err, "not a flag"));
}

TEST_CASE("every verb has help with examples") {
  const std::vector<std::vector<std::string>> verbs = {
      {"produce"},         {"consume"},         {"task", "show"},     {"task", "ls"},
      {"task", "cancel"},  {"task", "resume"},  {"task", "complete"}, {"task", "kill"},
      {"task", "retry"},   {"task", "wait"},    {"task", "result"},   {"task", "payload"},
      {"task", "explain"}, {"queue", "ls"},     {"queue", "show"},    {"queue", "set"},
      {"queue", "pause"},  {"queue", "resume"}, {"queue", "purge"},   {"dead", "ls"},
      {"dead", "show"},    {"dead", "redrive"}, {"dead", "purge"}};
  for (auto words : verbs) {
    std::string line = "  baton";
    for (const std::string& word : words) line += " " + word;
    words.emplace_back("--help");
    const Ran ran = run_baton(words);
    CHECK(ran.code == 0);
    INFO(line);
    CHECK(has(ran.out, line));
  }
}
