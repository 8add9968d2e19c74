// Which names are time zones, and what happens with a tzdata that is missing or unusable.
#include "common/schedule/zones.h"

#include <cstdlib>
#include <filesystem>
#include <string>

#include "tests/support/catch.h"
#include "tests/support/temp_directory.h"

namespace zones_test {

using namespace baton;
using Catch::Contains;

// An empty directory that takes the place of tzdata.
struct OwnTzdata : testing::TempDirectory {
  OwnTzdata() { ::setenv("TZDIR", path.c_str(), 1); }
  ~OwnTzdata() { ::unsetenv("TZDIR"); }
  void install(const std::string& name) const {
    std::filesystem::copy_file("/usr/share/zoneinfo/Europe/Berlin", path + "/" + name);
  }
};

std::string refusal(const std::string& name) { return load_zone(name).status().message(); }

TEST_CASE("only the names of tzdata are zones") {
  for (const char* name : {"Etc/GMT+5", "America/Port-au-Prince", "America/Argentina/La_Rioja"})
    CHECK(load_zone(name).ok());
  for (const char* name : {"", "Europe", "Europe/", "Europe/berlin", "Europe//Berlin",
                           "Europe/../UTC", "CEST", "+01:00", "localtime", "posixrules",
                           "right/UTC", "/usr/share/zoneinfo/UTC", "Fixed/UTC+01:00:00", "UTC\n"})
    CHECK_THAT(refusal(name), Contains("is not in tzdata") && !Contains("\n"));
}

TEST_CASE("a zone is found once tzdata is installed, and stays when its file goes") {
  const OwnTzdata tzdata;
  CHECK(load_zone("UTC").ok());
  CHECK_THAT(refusal("Late"), Contains("needs the package tzdata"));
  tzdata.install("Late");
  CHECK(load_zone("Late").ok());
  std::filesystem::remove(tzdata.path + "/Late");
  CHECK(load_zone("Late").ok());
}

TEST_CASE("a damaged file of a zone is refused, and not taken for UTC") {
  const OwnTzdata tzdata;
  tzdata.install("Cut");
  std::filesystem::resize_file(tzdata.path + "/Cut", 100);
  CHECK_THAT(refusal("Cut"), Contains("damaged"));
}

}  // namespace zones_test
