#include "gateway/http/api/previews.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "common/base/text/utf8.h"

namespace baton::http {
namespace {

// A list must not wait long for a manager that is down.
constexpr Duration kPreviewTimeout = std::chrono::seconds(1);
// A payload is read whole, for its checksum. This is for all those of one page.
constexpr std::uint64_t kPreviewReadBytesMax = std::uint64_t{4} << 20;
// For all pages together, so that the client has room for payloads and results.
constexpr std::size_t kPreviewsOpenMax = 512;
constexpr std::uint32_t kCharacterBytesMax = 4;

std::optional<std::string> text_at_start(std::string_view bytes, std::size_t bytes_max) {
  std::size_t end = 0;
  while (end < std::min(bytes.size(), bytes_max)) {
    const std::size_t length = utf8_length(bytes.substr(end));
    if (length == 0 || bytes[end] == '\0') return std::nullopt;
    if (end + length > bytes_max) break;
    end += length;
  }
  return std::string(bytes.substr(0, end));
}

// Returns the places of the tasks to read. The smallest payloads go first, so that most rows get one.
std::vector<std::size_t> places_to_preview(const std::vector<client::TaskInfo>& tasks,
                                           std::size_t count_max) {
  std::vector<std::size_t> places;
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    if (tasks[i].payload_kept) places.push_back(i);
  }
  std::ranges::sort(places, {},
                    [&](std::size_t i) { return std::pair(tasks[i].payload_bytes, i); });
  std::size_t count = 0;
  for (std::uint64_t bytes = 0; count < std::min(places.size(), count_max); ++count) {
    bytes += tasks[places[count]].payload_bytes;
    if (bytes > kPreviewReadBytesMax) break;
  }
  places.resize(count);
  return places;
}

}  // namespace

void read_previews(Cluster& cluster, const std::vector<client::TaskInfo>& tasks,
                   std::uint32_t bytes_max, std::function<void(const Previews&)> done) {
  struct Reading {
    Previews previews;
    std::size_t left;
    std::function<void(const Previews&)> done;
  };
  const std::shared_ptr<std::size_t>& open = cluster.previews_open;
  const std::vector<std::size_t> places = places_to_preview(tasks, kPreviewsOpenMax - *open);
  if (places.empty()) return done(Previews(tasks.size()));
  *open += places.size();
  const auto reading =
      std::make_shared<Reading>(Reading{Previews(tasks.size()), places.size(), std::move(done)});
  for (const std::size_t place : places) {
    cluster.contents->admin().task_payload_start(
        tasks[place].task, bytes_max + kCharacterBytesMax - 1, kPreviewTimeout,
        [reading, open, place, bytes_max](const Result<std::string>& start) {
          --*open;
          if (start.ok()) reading->previews[place] = text_at_start(start.value(), bytes_max);
          if (--reading->left == 0) reading->done(reading->previews);
        });
  }
}

}  // namespace baton::http
