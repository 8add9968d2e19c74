#include "gateway/http/api/previews.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <utility>

#include "client/admin/task_calls.h"
#include "common/base/text/utf8.h"
#include "gateway/http/api/call.h"

namespace baton::http {
namespace {

// For all pages together, so that the client has room for payloads and results.
constexpr std::size_t kPreviewsOpenMax = 512;
constexpr std::uint32_t kCharacterBytesMax = 4;
constexpr std::size_t kCallWidth = 120;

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

// Returns how many payloads a page may read, and counts them as open until the callback has run.
template <class Callback>
auto with_room(Cluster& cluster, std::size_t wanted, Callback done) {
  const std::size_t room = std::min(wanted, kPreviewsOpenMax - *cluster.previews_open);
  *cluster.previews_open += room;
  return std::pair(room,
                   [open = cluster.previews_open, room, done = std::move(done)](const auto& read) {
                     *open -= room;
                     done(read);
                   });
}

void write_calls(const Reply& reply, const std::vector<client::TaskCall>& calls) {
  JsonWriter json;
  json.list("calls");
  for (const client::TaskCall& call : calls) {
    json.object().id("taskId", call.task.value()).text_if_any("call", call.text);
    if (call.is_unread) json.flag("unread", true);
    json.end();
  }
  reply.exchange->respond(json.response());
}

}  // namespace

void read_previews(Cluster& cluster, const std::vector<client::TaskInfo>& tasks,
                   std::uint32_t bytes_max, std::function<void(const Previews&)> done) {
  auto [room, on_read] =
      with_room(cluster, tasks.size(), [bytes_max, done = std::move(done)](Previews starts) {
        for (std::optional<std::string>& start : starts) {
          if (start) start = text_at_start(*start, bytes_max);
        }
        done(starts);
      });
  client::read_payload_starts(cluster.contents->admin(), tasks, bytes_max + kCharacterBytesMax - 1,
                              room, std::move(on_read));
}

Status list_calls(Call& call) {
  client::TaskFilter filter;
  filter.tasks = call.fields.tasks("tasks", kPreviewTasksMax);
  call.fields.require(!filter.tasks.empty(), "tasks is required: a list of 1 to 100 ids");
  BATON_RETURN_IF_ERROR(call.fields.check());
  call.admin().list_tasks("", client::TaskState::kNone, std::move(filter), kPreviewTasksMax, "",
                          kAskTimeout, [reply = call.reply](const Result<client::TaskPage>& page) {
                            if (!reply.passes(page.status())) return;
                            const std::vector<client::TaskInfo>& tasks = page.value().tasks;
                            auto [room, on_read] = with_room(reply.cluster, tasks.size(),
                                                             std::bind_front(write_calls, reply));
                            client::read_calls(reply.cluster.contents->admin(), tasks, kCallWidth,
                                               room, std::move(on_read));
                          });
  return {};
}

}  // namespace baton::http
