#include "programs/baton/kit/async_output.h"

#include <climits>
#include <utility>

namespace baton::commands {

void AsyncOutput::write(std::string bytes, std::function<void(bool)> done) {
  if (!worker_) worker_ = std::make_unique<AsioWorker>(loop_, "stdout");
  ++busy_;
  // A pipe takes up to PIPE_BUF bytes whole or not at all, so such writes can share a flush.
  if (waiting_.empty() || waiting_.back().bytes.size() + bytes.size() > PIPE_BUF) {
    waiting_.push_back({std::move(bytes), {}});
  } else {
    waiting_.back().bytes += bytes;
  }
  waiting_.back().done.push_back(std::move(done));
  if (handed_over_ == 0) hand_over();
}

void AsyncOutput::hand_over() {
  for (Chunk& waiting : std::exchange(waiting_, {})) {
    const auto chunk = std::make_shared<Chunk>(std::move(waiting));
    ++handed_over_;
    worker_->run(
        [this, chunk = chunk.get()] {
          output_.write(chunk->bytes);
          chunk->ok = output_.flush();
        },
        [this, chunk] {
          for (const auto& done : chunk->done) {
            --busy_;
            done(chunk->ok);
          }
          if (--handed_over_ == 0) hand_over();
        });
  }
}

}  // namespace baton::commands
