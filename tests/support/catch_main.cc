// The main of every Catch program. A name that matches no case is an error.
#define CATCH_CONFIG_RUNNER
#include <catch2/catch.hpp>

int main(int argc, char* argv[]) {
  Catch::Session session;
  session.configData().warnings = Catch::WarnAbout::NoTests;
  // Catch returns the number of failed assertions, and 77 would mean "skipped".
  return session.run(argc, argv) == 0 ? 0 : 1;
}
