// A case that only catch_main_test.py runs, to see what the program then exits with.
#include "tests/support/catch.h"

TEST_CASE("as many assertions fail as the exit code of a skip", "[.][77]") {
  for (int i = 0; i < 77; ++i) CHECK(i < 0);
}
