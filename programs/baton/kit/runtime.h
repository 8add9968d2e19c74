// Runtime: the loop, clients, signal handling and output of one run of the `baton` program.
//
// A command runs entirely on this loop. It starts its work and eventually calls finish() with the
// exit code.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/embedded.h"
#include "common/daemon/process.h"
#include "common/daemon/stderr_logger.h"
#include "common/net/asio_loop.h"
#include "common/net/asio_transport.h"
#include "programs/baton/kit/async_output.h"
#include "programs/baton/kit/output.h"

namespace baton::commands {

inline constexpr const char* kTlsDirEnvironment = "BATON_TLS_DIR";
inline constexpr const char* kSecretFileEnvironment = "BATON_SECRET_FILE";

// The values of the flags that all commands share.
struct CommonOptions {
  std::vector<std::string> managers;
  std::string tls_dir = {};      // absolute, or empty for plain connections
  std::string secret_file = {};  // absolute, or empty
  Millis timeout{0};
  OutputFormat format = OutputFormat::kTable;
  bool verbose = false;
  bool spread = false;

  // A pipe can be read only once, so no other program can get such a secret.
  [[nodiscard]] bool has_piped_secret() const;
};

class Runtime {
 public:
  explicit Runtime(CommonOptions options);
  ~Runtime();
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;

  [[nodiscard]] const CommonOptions& options() const { return options_; }
  [[nodiscard]] AsioLoop& loop() { return loop_; }
  [[nodiscard]] AsioTransport& transport() { return transport_; }
  [[nodiscard]] Logger& logger() { return logger_; }
  [[nodiscard]] Output& out() { return out_; }
  // Returns true for a table on a terminal, whose form no program relies on.
  [[nodiscard]] bool is_for_person() const {
    return options_.format == OutputFormat::kTable && out_.columns() > 0;
  }
  // Standard output for commands that must not block on its reader.
  [[nodiscard]] AsyncOutput& async_out() { return async_out_; }

  // Creates a client of the configured or the given managers. If an address, a TLS file or the
  // secret is invalid, calls fail() and returns null. `through` may be a wrapper of transport().
  std::unique_ptr<client::Client> make_client() { return make_client(options_.managers); }
  std::unique_ptr<client::Client> make_client(std::vector<std::string> managers,
                                              std::string name = {}, Transport* through = nullptr);

  // For a command that uses transport() without a client: sets up TLS, and returns the secret or "".
  Result<std::string> load_credentials();

  // Runs the loop, beginning with `start`, until finish() is called. Returns the exit code.
  int run(const std::function<void()>& start);
  void finish(int exit_code);
  // Ends a stream whose output cannot be written. A closed pipe is a normal end, not a failure.
  void finish_unread();
  // Calls print_error() and finishes with the matching exit code.
  void fail(const Status& status, bool reached = false);

  // Sets the handler of the first SIGINT or SIGTERM. The default finishes with 128 + the signal.
  void set_on_interrupt(std::function<void(int signal)> on_interrupt) {
    on_interrupt_ = std::move(on_interrupt);
  }
  // Sets the handler of later signals. The default exits immediately.
  void set_on_second_interrupt(std::function<void(int signal)> on_second) {
    on_second_ = std::move(on_second);
  }

 private:
  Status set_up_tls();

  CommonOptions options_;
  std::string piped_secret_;  // A pipe can be read only once, and a run may have several clients.
  std::set<std::string> silent_managers_;  // Each is named only once.
  StderrLogger logger_;
  AsioLoop loop_;
  AsioTransport transport_;
  Output out_;
  AsyncOutput async_out_;
  std::function<void(int)> on_interrupt_;
  std::function<void(int)> on_second_;
  SignalWatch signals_;
  int exit_code_ = 0;
  bool finished_ = false;
};

// Prints "error: ..." and a hint, if there is one. Set `reached` if a manager has answered, so that
// the hint does not suggest starting the cluster.
void print_error(const Status& status, bool reached = false);
void print_error(const std::string& text);
void print_hint(const Status& status, bool reached);

// Reports a usage error that the parser cannot detect, in the parser's format, and returns exit
// code 2. `command` is a name such as "queue set".
int usage_error(const std::string& command, const std::string& what);

// Exit codes for outcomes. For errors, see exit_code().
inline constexpr int kFailed = 1;      // The awaited work did not succeed.
inline constexpr int kTimedOut = 6;    // It did not finish in time.
inline constexpr int kPartlyDone = 8;  // Only part of the request was carried out.

// Returns the exit code for a failed request. Requests are retried until their deadline, so a
// timeout counts as an unavailable cluster.
int exit_code_of_request(const Status& status);

bool stdout_is_terminal();
bool stderr_is_terminal();
// Returns true if stdout is a pipe that has lost its reader.
bool stdout_is_closed();

}  // namespace baton::commands
