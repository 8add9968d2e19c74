// OutputLimits: caches each queue's `output_bytes` setting, which limits how much of a command's
// output is kept.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/admin.h"
#include "common/base/limits.h"
#include "common/base/loop.h"

namespace baton::exec {

class OutputLimits {
 public:
  // `loop` and `admin` must outlive this object.
  OutputLimits(Loop& loop, client::Admin& admin) : loop_(loop), admin_(admin) {}
  ~OutputLimits();
  OutputLimits(const OutputLimits&) = delete;
  OutputLimits& operator=(const OutputLimits&) = delete;

  // Call when a task of `queue` starts. Queries the setting at most once in 10 s, so a change can
  // take that long to apply.
  void refresh(const std::string& queue);
  // Calls `then` with the limit, immediately if it is cached. Otherwise waits up to 2 s for the
  // first answer and falls back to the default.
  // REQUIRES: refresh(queue) was called.
  using Then = std::function<void(std::size_t bytes_max)>;
  void with_limit(const std::string& queue, Then then);

 private:
  struct Entry {
    std::size_t bytes_max = kResultBytesMax;
    bool known = false;  // The first query was answered or has failed.
    MonoTime asked_at{};
    std::vector<Then> waiting;
  };
  void settle(const std::string& queue);

  Loop& loop_;
  client::Admin& admin_;
  std::map<std::string, Entry> entries_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace baton::exec
