#include "common/daemon/process.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/support/catch.h"

TEST_CASE("what is opened never gets the number of a standard file that was closed") {
  const pid_t child = ::fork();
  REQUIRE(child >= 0);
  if (child == 0) {
    for (const int file : {0, 1, 2}) ::close(file);
    baton::hold_standard_files();
    const int opened = ::open("/", O_RDONLY | O_DIRECTORY);
    char byte = 'x';
    const bool right = opened > 2 && ::read(0, &byte, 1) < 0 && ::write(1, &byte, 1) < 0 &&
                       ::write(2, &byte, 1) == 1;
    ::_exit(right ? 0 : 1);
  }
  int status = 0;
  REQUIRE(::waitpid(child, &status, 0) == child);
  CHECK(status == 0);
}

TEST_CASE("standard files that are open stay what they are") {
  const int before = ::dup(2);
  baton::hold_standard_files();
  CHECK(::fcntl(2, F_GETFL) == ::fcntl(before, F_GETFL));
  ::close(before);
}
