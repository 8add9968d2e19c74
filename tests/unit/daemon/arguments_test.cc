#include "common/daemon/arguments.h"

#include <cstdlib>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "tests/support/catch.h"

using namespace baton;

namespace {

// A program with a verb and one option of each kind.
struct Stall {
  Stall() {
    app.add_option("--owner", owner);
    sell = app.add_subcommand("sell");
    sell->add_option("GOODS", goods);
    sell->add_option("-p,--price", price);
    sell->add_option("--shelf", shelf)->type_name("DIR");
    sell->add_option("--count", count);
    sell->add_option("--tag", tags);
    sell->add_flag("--gift", gift);
    may_be_empty(sell->add_option("--note", note));
  }
  // Returns the error message, or an empty string on success.
  std::string parse(std::vector<std::string> words) {
    words.insert(words.begin(), "shop");
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    try {
      parse_arguments(app, static_cast<int>(argv.size()), argv.data());
      return "";
    } catch (const CLI::ParseError& error) {
      return error.what();
    }
  }

  CLI::App app{"", "shop"};
  CLI::App* sell = nullptr;
  std::string owner, price = "unset", shelf, note = "unset";
  std::vector<std::string> goods, tags;
  int count = 0;
  bool gift = false;
};

bool tells(const std::string& text, const std::string& part) {
  return text.find(part) != std::string::npos;
}

}  // namespace

TEST_CASE("a flag with nothing behind = is refused by its name, and never takes the next word") {
  for (const std::string flag : {"--price", "--shelf", "--count", "--tag", "--gift"}) {
    Stall shop;
    const std::string refusal = shop.parse({"sell", flag + "=", "bread"});
    CHECK(tells(refusal, flag + ": "));
    CHECK(tells(refusal, "must not be empty"));
  }
  Stall shop;
  CHECK(tells(shop.parse({"--owner=", "sell", "bread"}), "--owner: "));
}

TEST_CASE("an empty word is an empty value, too") {
  CHECK(tells(Stall().parse({"sell", "-p", "", "bread"}), "--price: the value must not be empty"));
  CHECK(tells(Stall().parse({"sell", "--price", "", "bread"}),
              "--price: the value must not be empty"));
  CHECK(tells(Stall().parse({"sell", ""}), "GOODS: the value must not be empty"));
}

TEST_CASE("where an empty value means something it arrives, and the next word stays what it is") {
  for (const std::vector<std::string>& note :
       {std::vector<std::string>{"--note="}, std::vector<std::string>{"--note", ""}}) {
    Stall shop;
    std::vector<std::string> words{"sell"};
    words.insert(words.end(), note.begin(), note.end());
    words.emplace_back("bread");
    CHECK(shop.parse(words).empty());
    CHECK(shop.note.empty());
    CHECK(shop.goods == std::vector<std::string>{"bread"});
  }
}

TEST_CASE("a flag where a value is wanted is a missing value, unless = says otherwise") {
  for (const std::string next : {"--gift", "-p", "--count=3"}) {
    const std::string refusal = Stall().parse({"sell", "--shelf", next});
    CHECK(tells(refusal, "--shelf: its value is missing"));
    CHECK(tells(refusal, "--shelf=" + next));
  }
  Stall shop;
  CHECK(shop.parse({"sell", "--shelf=--gift", "--price", "--1", "--note", "--none=x"}).empty());
  CHECK(shop.shelf == "--gift");
  CHECK(shop.price == "--1");
  CHECK(shop.note == "--none=x");
  CHECK_FALSE(shop.gift);
}

TEST_CASE("brackets and control characters are letters like others") {
  for (const std::string word : {"[draft]", "[a,b]", "[]", "\x1f", "\x1e[x]", "a=b", "\x1f="}) {
    Stall shop;
    CHECK(shop.parse({"sell", word, "--tag", word, "--tag=" + word, "--price=" + word}).empty());
    CHECK(shop.goods == std::vector<std::string>{word});
    CHECK(shop.tags == std::vector<std::string>{word, word});
    CHECK(shop.price == word);
  }
}

TEST_CASE("a leading ~ in a file or folder is expanded") {
  const char* before = std::getenv("HOME");
  const std::string home = before == nullptr ? "" : before;
  ::setenv("HOME", "/srv/alice", 1);
  Stall shop;
  CHECK(shop.parse({"sell", "--shelf=~/bread", "--price=~/bread"}).empty());
  CHECK(shop.shelf == "/srv/alice/bread");
  CHECK(shop.price == "~/bread");
  CHECK(shop.parse({"sell", "--shelf", "~"}).empty());
  CHECK(shop.shelf == "/srv/alice");
  CHECK(shop.parse({"sell", "--shelf", "./~/bread"}).empty());
  CHECK(shop.shelf == "./~/bread");
  ::setenv("HOME", home.c_str(), 1);
}

TEST_CASE("unexpected arguments are reported as typed") {
  CHECK(tells(Stall().parse({"sell", "--colour=[red]"}), "--colour=[red]"));
}

TEST_CASE("a number with leading zeros is decimal, and text keeps its zeros") {
  for (const auto& [typed, count] : {std::pair{"010", 10}, {"08", 8}, {"-010", -10}, {"000", 0}}) {
    Stall shop;
    CHECK(shop.parse({"sell", "--count", typed, "--price", typed}).empty());
    CHECK(shop.count == count);
    CHECK(shop.price == typed);
  }
}
