// T9: sends arbitrary HTTP bytes to a real manager and center. JSON responses must be valid, no
// internal error may occur, the connection must end, and the next caller must be served.
//
//   input: bytes that arrive at once, less one u8 | the stream
#include <string>

#include <nlohmann/json.hpp>

#include "gateway/http/door.h"
#include "tests/fuzz/small_cluster.h"
#include "tests/support/memory_stream.h"

namespace baton::fuzz {
namespace {

using namespace std::chrono_literals;

// With `auth` there is the user ann with kAnnsSecret, and a caller who shows nothing is admin.
const std::string kAnnsSecret = "baton_" + std::string(64, 'a');

class DoorWorld : SmallCluster {
 public:
  explicit DoorWorld(bool auth) : SmallCluster(auth) {
    door_ = http::Door::open(loop, logger,
                             {.manager = own(), .gate = auth ? &manager->gate() : nullptr})
                .value();
    if (!auth) return;
    testing::UserOperator users(
        {loop, transport, logger, {own().address}, "", 1s, 1s, Random(4), {}});
    int changed = 0;
    const auto count = [&changed](const Status& status) { changed += status.ok() ? 1 : 0; };
    users.change(v1::USER_ADD, "ann", "produce,consume,look:q*", count);
    users.change(v1::USER_ADD_SECRET, "ann", kAnnsSecret, count);
    FUZZ_CHECK(scheduler.run_until([&] { return changed == 2; }, 5s), "no user");
  }

  // Sends the bytes and returns the door's entire output.
  std::string converse(std::string_view bytes, std::size_t at_once) {
    testing::MemoryCaller caller;
    door_->accept(caller.stream());
    for (std::size_t at = 0; at < bytes.size(); at += at_once)
      caller.send(bytes.substr(at, at_once));
    std::string heard;
    const auto listen_for = [&](Duration silence) {
      std::string more;
      const auto has_news = [&] { return !(more = caller.receive()).empty() || caller.closed(); };
      while (scheduler.run_until(has_news, silence) && !more.empty()) heard += more;
    };
    listen_for(500ms);
    caller.stop_sending();
    listen_for(30s);
    FUZZ_CHECK(caller.closed(), "a request hangs");
    return heard;
  }

 private:
  std::unique_ptr<http::Door> door_;
};

void check_answers(std::string_view heard, bool asked_for_raw) {
  while (!heard.empty()) {
    const std::string head(heard.substr(0, heard.find("\r\n\r\n") + 4));
    heard.remove_prefix(head.size());
    const auto has = [&](const char* text) { return head.find(text) != std::string::npos; };
    FUZZ_CHECK(head.starts_with("HTTP/1.1 ") && !head.starts_with("HTTP/1.1 500"), head);
    FUZZ_CHECK(head[9] < '4' || has("application/problem+json"), head);
    if (has("text/event-stream")) return;
    const bool was_head = heard.empty() || heard.starts_with("HTTP/1.1 ");
    if (was_head && asked_for_raw) return;  // or a payload that looks like a response
    if (was_head || !has("Content-Length: ")) continue;
    const std::string_view body =
        heard.substr(0, std::stoul(head.substr(head.find("Content-Length: ") + 16)));
    heard.remove_prefix(body.size());
    if (has("json\r\n") && !has("gzip") && !asked_for_raw)
      FUZZ_CHECK(nlohmann::json::accept(body), std::string(body));
  }
}

}  // namespace
}  // namespace baton::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  baton::fuzz::FuzzInput in(data, size);
  const std::size_t at_once = in.u8() + std::size_t{1};
  const std::string_view bytes = in.rest();
  const auto has = [bytes](std::string_view text) { return bytes.find(text) != bytes.npos; };
  baton::fuzz::DoorWorld world(has("uthorization") || has("ookie"));
  const std::string heard = world.converse(bytes, at_once);
  baton::fuzz::check_answers(
      heard, has("/result") || has("/payload") || (has("GET ") && has("/checkpoint")));
  FUZZ_CHECK(
      heard.find(R"("user":"ann")") == heard.npos || has(baton::fuzz::kAnnsSecret) || has("ann"),
      "logged in without the secret");
  const std::string audit =
      world.converse("GET /api/audit HTTP/1.0\r\nHost: localhost\r\n\r\n", 100);
  FUZZ_CHECK(audit.find("\"violations\":0") != std::string::npos, audit);
  return 0;
}
