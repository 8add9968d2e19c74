// Tests how the limits of memory are read. A plain folder stands in for /proc and the cgroups.
#include "common/base/machine_memory.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "tests/support/catch.h"

namespace baton::machine_memory_test {

struct Files {
  Files() {
    REQUIRE(::mkdtemp(root.data()) != nullptr);
    put("meminfo", "MemTotal:  1000 kB\nMemAvailable:  900 kB\n");
  }
  ~Files() { std::filesystem::remove_all(root); }

  void put(const std::string& name, const std::string& text) const {
    const std::filesystem::path path = root + "/" + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text;
  }
  [[nodiscard]] std::uint64_t limit() const { return memory_limit(root, root); }

  std::string root = std::filesystem::temp_directory_path() / "baton-test-XXXXXX";
};

TEST_CASE_METHOD(Files, "the limit of memory is the least of all cgroups v2 around the process") {
  put("self/cgroup", "0::/slice/unit\n");
  put("slice/unit/memory.max", "max\n");
  put("slice/unit/memory.high", "max\n");
  put("other/memory.max", "1\n");
  CHECK(limit() == 1'024'000);
  put("slice/unit/memory.max", "9000\n");
  CHECK(limit() == 9000);
  put("slice/memory.max", "8000\n");
  CHECK(limit() == 8000);
  put("slice/unit/memory.high", "7000\n");
  CHECK(limit() == 7000);
}

TEST_CASE_METHOD(Files, "a container with cgroups v1 finds its limit, and a hidden one above it") {
  put("self/cgroup", "5:devices:/docker/1f\n4:memory:/docker/1f\n0::/\n");
  put("memory/memory.limit_in_bytes", "9223372036854771712\n");
  CHECK(limit() == 1'024'000);
  put("memory/memory.limit_in_bytes", "9000\n");
  CHECK(limit() == 9000);
  put("memory/memory.stat", "cache 1\nhierarchical_memory_limit 8000\n");
  CHECK(limit() == 8000);
}

TEST_CASE_METHOD(Files, "without /proc, the limit of memory is unknown") {
  CHECK(memory_limit(root + "/none", root) == 0);
}

TEST_CASE_METHOD(Files, "the memory of a process includes swap, and no mapped files") {
  put("self/status", "VmRSS:\t  50 kB\nRssAnon:\t  30 kB\nRssFile:\t  20 kB\nVmSwap:\t  2 kB\n");
  CHECK(process_memory(root) == 32 * 1024);
}

}  // namespace baton::machine_memory_test
