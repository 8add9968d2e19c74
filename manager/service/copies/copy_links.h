// CopyLinks: connections for COPY_FETCH to other managers, so that no heartbeat waits behind a part.
// One is dialled when it is needed, and forgotten when it breaks. All copies together ask a manager for
// two parts of stretches at a time, so that many of them do not clog a narrow link.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "proto/replica.pb.h"

#include "common/net/channel.h"
#include "common/raft/raft_mesh.h"
#include "manager/service/service_context.h"
#include "manager/storage/stretch_transfer.h"

namespace baton::manager {

class CopyLinks {
 public:
  struct Answer {
    v1::CopyPart head;
    StretchPart content;
  };
  using Done = std::function<void(Result<Answer>)>;

  // The referenced objects must outlive this one.
  CopyLinks(ServiceContext& context, Transport& transport, const RaftMesh& mesh)
      : context_(context), transport_(transport), mesh_(mesh) {}

  // Calls `done` once, and later.
  void fetch(const std::string& name, const v1::CopyFetch& request, Duration timeout, Done done);

 private:
  struct Fetch {
    std::string name;
    v1::CopyFetch request;
    Done done;
    Duration timeout;
    Loop::TimerId timer = 0;  // 0 while it waits for its turn
  };

  void start_waiting(const std::string& name);
  void dial(const std::string& name, const Address& address);
  void on_frame(const Frame& frame);
  void drop(const std::string& name, const Status& why);
  void finish(std::uint64_t id, Result<Answer> answer);

  ServiceContext& context_;
  Transport& transport_;
  const RaftMesh& mesh_;
  std::map<std::string, std::unique_ptr<Channel>> channels_;
  std::map<std::uint64_t, Fetch> fetches_;
  std::uint64_t last_id_ = 0;
};

}  // namespace baton::manager
