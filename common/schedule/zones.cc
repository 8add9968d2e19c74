#include "common/schedule/zones.h"

#include <algorithm>
#include <cstddef>
#include <cstdlib>
#include <fstream>
#include <map>
#include <string_view>

#include "common/base/text/visible.h"

namespace baton {
namespace {

constexpr std::size_t kZoneBytesMax = 64;

// cctz would also take the path of any file, and "localtime", which differs between machines.
bool is_zone_name(std::string_view name) {
  const auto is_upper = [](char c) { return c >= 'A' && c <= 'Z'; };
  const auto is_allowed = [&](char c) {
    return is_upper(c) || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '/' ||
           c == '_' || c == '+' || c == '-';
  };
  return !name.empty() && name.size() <= kZoneBytesMax && is_upper(name.front()) &&
         std::ranges::all_of(name, is_allowed) && name.find("//") == std::string_view::npos;
}

std::string tzdata_directory() {
  const char* given = std::getenv("TZDIR");
  return given != nullptr && *given != '\0' ? given : "/usr/share/zoneinfo";
}

// Returns the first header of the zone's file (RFC 8536), or nothing if it cannot be read.
std::string header_of_zone(const std::string& name) {
  constexpr int kHeaderBytes = 44;
  std::string header(kHeaderBytes, '\0');
  std::ifstream file(tzdata_directory() + "/" + name, std::ios::binary);
  return file.read(header.data(), kHeaderBytes) ? header : "";
}

// The header ends with the size of the abbreviations, which a slim file leaves out of its first part.
bool is_slim(std::string_view header) { return header.ends_with(std::string_view("\0\0\0\1", 4)); }

Status bad_zone(const std::string& name, const std::string& why) {
  return {ErrorCode::kInvalidArgument,
          "the time zone '" + visible(name.substr(0, kZoneBytesMax)) + "' " + why};
}

}  // namespace

Result<cctz::time_zone> load_zone(const std::string& name) {
  thread_local std::map<std::string, cctz::time_zone> loaded{{"UTC", cctz::utc_time_zone()}};
  if (const auto found = loaded.find(name); found != loaded.end()) return found->second;

  // cctz remembers each name that has failed for ever, so it is asked only for files that exist.
  const std::string header = is_zone_name(name) ? header_of_zone(name) : "";
  if (!header.starts_with("TZif")) {
    if (header_of_zone("UTC").empty())
      return bad_zone(
          name, "needs the package tzdata, which cannot be read in " + visible(tzdata_directory()));
    return bad_zone(name,
                    "is not in tzdata; write it like Europe/Berlin or UTC, with the same capitals "
                    "(old names such as US/Eastern may need the package tzdata-legacy)");
  }
  // From slim files cctz 2.3 computes wrong times for some zones, such as Europe/Lisbon.
  if (is_slim(header))
    return bad_zone(name,
                    "has a file in the slim format; compile tzdata with `zic -b fat`, and set "
                    "TZDIR to that directory");
  cctz::time_zone zone;
  if (!cctz::load_time_zone(name, &zone))
    return bad_zone(name, "has a damaged file; install tzdata again, and restart");
  loaded.emplace(name, zone);
  return zone;
}

}  // namespace baton
