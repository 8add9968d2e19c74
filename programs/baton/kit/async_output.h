// AsyncOutput: writes to an Output on a worker thread, so that a slow reader never delays
// heartbeats. Writes that come while the thread is busy are handed over together.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/net/asio_loop.h"
#include "programs/baton/kit/output.h"

namespace baton::commands {

class AsyncOutput {
 public:
  // `loop` and `output` must outlive this object.
  AsyncOutput(AsioLoop& loop, Output& output) : loop_(loop), output_(output) {}

  // Writes and flushes in call order, then calls `done` on the loop. Once the reader is gone, `ok`
  // is false for every write.
  void write(std::string bytes, std::function<void(bool ok)> done);
  // Returns true while a write is waiting for its `done`.
  [[nodiscard]] bool busy() const { return busy_ > 0; }

 private:
  struct Chunk {
    std::string bytes;
    std::vector<std::function<void(bool)>> done;
    bool ok = false;
  };

  void hand_over();

  AsioLoop& loop_;
  Output& output_;
  std::size_t busy_ = 0;
  std::vector<Chunk> waiting_;
  std::size_t handed_over_ = 0;         // Chunks at the worker.
  std::unique_ptr<AsioWorker> worker_;  // Started by the first write.
};

}  // namespace baton::commands
