// The main of every Catch program. A name that matches no case is an error.
#define CATCH_CONFIG_RUNNER
#include "tests/support/catch.h"

#if CATCH_VERSION_MAJOR >= 3
#include <catch2/catch_session.hpp>
constexpr auto kUnmatchedName = Catch::WarnAbout::UnmatchedTestSpec;
#else
constexpr auto kUnmatchedName = Catch::WarnAbout::NoTests;
#endif

int main(int argc, char* argv[]) {
  Catch::Session session;
  session.configData().warnings = kUnmatchedName;
  // Catch returns the number of failed assertions, and 77 would mean "skipped".
  return session.run(argc, argv) == 0 ? 0 : 1;
}
