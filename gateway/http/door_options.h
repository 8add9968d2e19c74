// DoorOptions: the settings of a door, and what it needs from its node.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/access/gate.h"
#include "common/base/loop.h"
#include "gateway/own_manager.h"

namespace baton::http {

// One line of /readyz.
struct ReadyCheck {
  std::string name;     // "center"
  std::string problem;  // empty if the check passes
};

using baton::OwnManager;

struct DoorOptions {
  std::vector<std::string> names = {};    // allowed in Host, besides addresses and localhost
  std::vector<std::string> origins = {};  // allowed to use the API: "https://app.example"
  std::size_t connections_max = 4096;
  // How many further connections may wait to send a request, which must be a probe or a scrape.
  std::size_t extra_connections_max = 32;
  std::function<std::vector<ReadyCheck>()> checks = {};  // the door adds "draining" itself
  std::function<std::string()> metrics = {};             // in the text format of Prometheus
  std::optional<OwnManager> manager = {};                // if unset, only health and metrics
  Worker* worker = nullptr;  // parses and writes large JSON; must outlive the door
  Gate* gate = nullptr;      // null without --auth; must outlive the door
};

}  // namespace baton::http
