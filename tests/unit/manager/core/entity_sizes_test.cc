#include "manager/core/entity_sizes.h"

#include <string>

#include "tests/support/catch.h"

namespace baton::manager::entity_sizes_test {
namespace {

// 100,000 entities of 200 bytes, and 100 of 1 MB.
struct SweptTopic {
  SweptTopic() {
    for (int i = 0; i < 100'000; ++i) sizes.add_kept(small(i), 200);
    for (int i = 0; i < 100; ++i) sizes.add_kept(large(i), 1'000'000);
  }
  static std::string small(int i) { return "small" + std::to_string(i); }
  static std::string large(int i) { return "large" + std::to_string(i); }

  EntitySizes sizes{0};
};

TEST_CASE_METHOD(SweptTopic, "a few events that replace large ones make a sweep due") {
  for (int i = 0; i < 55; ++i) sizes.add_new(large(i), 200);
  CHECK_FALSE(sizes.may_be_bloated());
  CHECK(sizes.may_be_bloated(10));
  for (int i = 55; i < 65; ++i) sizes.add_new(large(i), 200);
  CHECK(sizes.may_be_bloated());
}

TEST_CASE_METHOD(SweptTopic, "many events that replace small ones make no sweep due") {
  for (int i = 0; i < 100'000; ++i) sizes.add_new(small(i), 200);
  CHECK_FALSE(sizes.may_be_bloated());
}

TEST_CASE_METHOD(SweptTopic, "one large entity that changes often makes a sweep due") {
  for (int i = 0; i < 125; ++i) sizes.add_new("new", 1'000'000);
  CHECK(sizes.may_be_bloated());
}

}  // namespace
}  // namespace baton::manager::entity_sizes_test
