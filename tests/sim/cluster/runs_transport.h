// RunsTransport mixes processes with and without the feature "runs", and watches who gets runs.
//
// For a process without it, the feature is removed from the handshakes in both directions, so that it
// speaks and is spoken to like Baton 0.1.0.
#pragma once

#include <functional>
#include <memory>
#include <utility>

#include "common/net/transport.h"

namespace baton::v1 {
class RaftFrame;
}  // namespace baton::v1

namespace baton::sim {

class RunsTransport final : public Transport {
 public:
  // Called for each frame with a run that the process sends.
  using OnRun = std::function<void(v1::FrameType type, bool receiver_announced)>;
  using OnSent =
      std::function<void(v1::FrameType type, const google::protobuf::MessageLite& message)>;

  RunsTransport(Transport& inner, bool has_runs, OnRun on_run)
      : inner_(inner), has_runs_(has_runs), on_run_(std::move(on_run)) {}

  // Shows what is sent on connections that are made from now on.
  void watch(OnSent on_sent) { on_sent_ = std::move(on_sent); }

  void connect(const Address& address, Duration timeout,
               std::function<void(Result<ConnectionPtr>)> done) override;
  Result<std::unique_ptr<Listener>> listen(const Address& address,
                                           std::function<void(ConnectionPtr)> on_accept) override;

 private:
  Transport& inner_;
  const bool has_runs_;
  const OnRun on_run_;
  OnSent on_sent_;
};

}  // namespace baton::sim
