// Subjects and their patterns.
#include "common/base/text/subject_pattern.h"

#include "common/base/random.h"
#include "common/base/topic_rules.h"
#include "tests/support/catch.h"

namespace baton::subject_pattern_test {
namespace {

using Words = std::vector<std::string>;

bool matches(const std::string& pattern, std::string_view subject) {
  return SubjectFilter::parse({&pattern, 1}).value().matches(subject);
}

// The definition, which tries every way.
bool by_definition(std::span<const std::string> pattern, std::span<const std::string> subject) {
  if (pattern.empty()) return subject.empty();
  if (pattern[0] == "#" && by_definition(pattern.subspan(1), subject)) return true;
  if (subject.empty()) return false;
  if (pattern[0] == "#") return by_definition(pattern, subject.subspan(1));
  return (pattern[0] == "*" || pattern[0] == subject[0]) &&
         by_definition(pattern.subspan(1), subject.subspan(1));
}

std::string joined(const Words& words) {
  std::string text;
  for (const std::string& word : words) text += (text.empty() ? "" : ".") + word;
  return text;
}

TEST_CASE("in a pattern, * is one word and # any number") {
  CHECK(matches("orders.*.paid", "orders.eu.paid"));
  CHECK_FALSE(matches("orders.*.paid", "orders.paid"));
  CHECK_FALSE(matches("orders.*.paid", "orders.eu.de.paid"));
  CHECK(matches("orders.#", "orders"));
  CHECK(matches("#", ""));
  CHECK_FALSE(matches("*", ""));
  CHECK_FALSE(matches("orders", "Orders"));
  CHECK(SubjectFilter().matches("anything"));
}

TEST_CASE("a pattern matches what its definition says") {
  const Words vocabulary{"a", "b", "*", "#"};
  Random random(28);
  for (int run = 0; run < 5000; ++run) {
    Words pattern(1 + random.below(6));
    Words subject(random.below(7));
    for (std::string& word : pattern) word = vocabulary[random.below(4)];
    for (std::string& word : subject) word = vocabulary[random.below(2)];
    INFO(joined(pattern) << " on " << joined(subject));
    REQUIRE(matches(joined(pattern), joined(subject)) == by_definition(pattern, subject));
  }
}

TEST_CASE("the longest pattern, which has 2^50 ways, is decided on the longest subject") {
  Words pattern;
  for (int i = 0; i < 50; ++i) pattern.insert(pattern.end(), {"#", "a"});
  Words subject(100, "a");
  CHECK(matches(joined(pattern), joined(subject)));
  subject.back() = "b";
  CHECK_FALSE(matches(joined(pattern), joined(subject)));
  CHECK(matches(joined(Words(100, "*")), joined(subject)));
}

TEST_CASE("a malformed subject or pattern is refused with its cause") {
  const auto refusal = [](const std::string& text) {
    return SubjectFilter::parse({&text, 1}).status().message();
  };
  CHECK_THAT(refusal("orders*"), Catch::Contains("within a word"));
  CHECK_THAT(refusal("a..b"), Catch::Contains("empty word"));
  CHECK_THAT(refusal("a."), Catch::Contains("empty word"));
  CHECK_THAT(refusal(""), Catch::Contains("is empty"));
  CHECK_THAT(refusal("a b"), Catch::Contains("space"));
  CHECK_THAT(refusal("a\xc2\x9b"), Catch::Contains("control"));
  CHECK_THAT(refusal(std::string(201, 'a')), Catch::Contains("200 bytes"));
  CHECK_THAT(validate_subject("a.*").message(), Catch::Contains("only patterns"));
  CHECK_THAT(validate_subject("\xff").message(), Catch::Contains("UTF-8"));
  CHECK(validate_subject("größe.geändert").ok());
  CHECK_FALSE(SubjectFilter::parse(Words(17, "a")).ok());
}

TEST_CASE("an entity is any text that a handler's environment and a URL can hold") {
  CHECK(validate_entity("a b/ü\n*").ok());
  CHECK_THAT(validate_entity(std::string("a\0b", 3)).message(), Catch::Contains("NUL"));
  CHECK_THAT(validate_entity("..").message(), Catch::Contains("URL"));
  CHECK_THAT(validate_entity("\xff").message(), Catch::Contains("UTF-8"));
  CHECK_THAT(validate_entity(std::string(201, 'a')).message(), Catch::Contains("200 bytes"));
}

}  // namespace
}  // namespace baton::subject_pattern_test
