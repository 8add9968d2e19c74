// What a Fetcher is to do, and how far it has come.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "common/base/time.h"
#include "common/net/transport.h"

namespace baton::backup {

struct FetchOptions {
  std::vector<Address> managers;
  std::function<std::string()> secret;  // See ChannelOptions.
  std::string directory;                // It must be missing or empty, and its parent must exist.
  std::string since;                    // An older backup whose files are used again, or empty.
  std::uint64_t rate = 0;               // The bytes to fetch in a second, or 0 for no limit.
  Duration lease = std::chrono::seconds(30);
  // How long a step may keep failing, as it does while a leader is elected.
  Duration patience = std::chrono::seconds(15);
  // Makes a hard link, on the Worker. If it is unset or returns false, the file is copied.
  std::function<bool(const std::string& from, const std::string& to)> link;
  // Is told what the operator should know, although the backup goes on.
  std::function<void(const std::string&)> on_warning = [](const std::string&) {};
};

struct FetchProgress {
  enum class Step : std::uint8_t { kHold, kSnapshot, kEnds, kLedger, kShards, kManifest, kRelease };

  Step step = Step::kHold;
  std::uint64_t fetched_bytes = 0;
  std::uint64_t reused_bytes = 0;    // linked or copied from the older backup
  std::uint64_t expected_bytes = 0;  // an estimate of their final sum, from kLedger on
};

}  // namespace baton::backup
