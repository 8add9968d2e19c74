// Patterns, and what a set of rights covers.
#include "common/access/rights.h"

#include "tests/support/catch.h"

namespace baton::rights_test {
namespace {

using Texts = std::vector<std::string>;

Rights rights(const Texts& texts) { return Rights::parse(texts).value(); }

TEST_CASE("rights are read as people type them, and written one way") {
  CHECK(rights({" Look , PRODUCE : a.* ", "consume:a.*", "look:b:c"}).texts() ==
        Texts{"produce,consume,look:a.*", "look:b:c"});
  CHECK(rights({"look:a", "admin"}).texts() == Texts{"admin"});
  CHECK(rights({"admin:*"}).texts() == Texts{"admin"});
  for (const char* text : {"", "look", "look:", ":a", "look,:a", "read:a", "look:*a", "look:a**",
                           "look:a,b", "look:a b", "admin:a*", "admin:"}) {
    CAPTURE(text);
    CHECK(Rights::parse(Texts{text}).status().code() == ErrorCode::kInvalidArgument);
  }
}

TEST_CASE("a name matches one queue, a prefix many, and only * a queue that is not known") {
  const Rights some = rights({"produce:orders.*", "look:orders", "consume:o*"});
  CHECK(some.on("orders.eu") == (right::kProduce | right::kConsume));
  CHECK(some.on("orders") == (right::kLook | right::kConsume));
  CHECK(some.on("Orders.eu") == 0);
  CHECK(some.on_all() == 0);
  CHECK(rights({"operate:*"}).on_all() == right::kOperate);
  CHECK(Rights::all().on("any") == right::kAny);
}

TEST_CASE("rights cover others only if no queue loses anything") {
  CHECK(rights({"look:a*", "produce:*"}).cover(rights({"look,produce:ab*", "look:a"})));
  CHECK_FALSE(rights({"look:a"}).cover(rights({"look:a*"})));
  CHECK_FALSE(rights({"look:ab*"}).cover(rights({"look:a*"})));
  CHECK_FALSE(rights({"produce,consume,look,operate:*"}).cover(Rights::all()));
  CHECK(Rights().cover(Rights()));
}

TEST_CASE("a user may have 100 patterns") {
  Texts texts;
  while (texts.size() < Rights::kPatternsMax)
    texts.push_back("look:q" + std::to_string(texts.size()));
  CHECK(Rights::parse(texts).ok());
  texts.emplace_back("look:more");
  CHECK(Rights::parse(texts).status().message() == "a user may have 100 patterns at most");
}

}  // namespace
}  // namespace baton::rights_test
