#include "tests/sim/door/http_callers.h"

#include <utility>

namespace baton::sim {
namespace {

// Every request says `Connection: close`, so the body is all that follows the header.
HttpReply read_reply(const std::string& bytes, std::size_t manager) {
  const std::size_t header_end = bytes.find("\r\n\r\n");
  if (header_end == std::string::npos) return {.manager = manager};
  return {std::stoi(bytes.substr(bytes.find(' '), 4)),
          nlohmann::json::parse(bytes.substr(header_end)), manager};
}

}  // namespace

void HttpCallers::ask_once(const Request& request, Duration patience, Replied replied) {
  const std::size_t manager =
      request.manager ? *request.manager : random_.below(DoorCluster::kManagers);
  Call& call = calls_.emplace_back(
      Call{manager, cluster_.door(manager), world_.scheduler.now() + patience, std::move(replied)});
  const auto door = call.door.lock();
  if (!door) return;
  const std::string body = request.body.is_null() ? "" : request.body.dump();
  door->accept(call.caller.stream());
  call.caller.send(
      (body.empty() ? "GET /api/v1" : "POST /api/v1") + request.path +
      " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" +
      (request.secret.empty() ? "" : "Authorization: Bearer " + request.secret + "\r\n") +
      "Content-Type: application/json\r\nContent-Length: " + std::to_string(body.size()) +
      "\r\n\r\n" + body);
}

void HttpCallers::ask(const Request& request, Replied replied) {
  // Now and then a caller is gone before its answer.
  const Duration patience = random_.one_in(8) ? Duration(1ms) : Duration(30s);
  ask_once(request, patience,
           [this, request, replied = std::move(replied)](const HttpReply& reply) {
             if (!reply.open()) return replied(reply);
             world_.scheduler.after(50ms, [this, request, replied] { ask(request, replied); });
           });
}

void HttpCallers::poll() {
  calls_.remove_if([this](Call& call) {
    if (!call.door.expired()) {
      call.bytes += call.caller.receive();
      if (!call.caller.closed() && world_.scheduler.now() < call.hang_up_at) return false;
      call.caller.break_off();
    }
    const HttpReply reply = read_reply(call.bytes, call.manager);
    world_.trace("HTTP " + std::to_string(reply.status) + " " + reply.body.dump());
    world_.scheduler.after(0s, [replied = std::move(call.replied), reply] { replied(reply); });
    return true;
  });
}

}  // namespace baton::sim
