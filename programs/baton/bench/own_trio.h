// OwnTrio: runs a center and managers as child processes in a temporary folder, for `baton bench
// --self`.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <sys/types.h>

#include "agent/exec/temporary_folder.h"
#include "common/base/status.h"
#include "common/net/asio_loop.h"

namespace baton::commands {

class OwnTrio {
 public:
  explicit OwnTrio(AsioLoop& loop) : loop_(loop) {}
  // Stops the processes (SIGTERM, later SIGKILL), waits for them and removes the folder.
  ~OwnTrio();
  OwnTrio(const OwnTrio&) = delete;
  OwnTrio& operator=(const OwnTrio&) = delete;

  // Starts the daemons found next to this executable. Calls `done` with the managers' addresses
  // once all are listening, or with an error.
  using Done = std::function<void(Result<std::vector<std::string>>)>;
  void start(std::size_t managers, Done done);

  // Return the total resident memory and disk use of the daemons.
  [[nodiscard]] std::uint64_t resident_bytes() const;
  [[nodiscard]] std::uint64_t disk_bytes() const;

 private:
  struct Process {
    std::string name;
    pid_t pid = -1;
    std::string log;
  };

  Status spawn(const std::string& name, const std::string& program,
               std::vector<std::string> arguments);
  void start_managers(std::size_t managers, const std::string& center, Done done);
  // Polls the daemon's log until it is listening, then calls `done` with its address.
  void await_listening(const Process& process, MonoTime deadline,
                       std::function<void(Result<std::string>)> done);
  void collect(std::size_t next, std::vector<std::string> addresses, Done done);

  AsioLoop& loop_;
  std::unique_ptr<exec::TemporaryFolder> folder_;
  std::vector<Process> processes_;  // The center comes first.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace baton::commands
