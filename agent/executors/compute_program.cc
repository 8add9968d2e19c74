#include "agent/executors/compute_program.h"

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <iostream>
#include <iterator>
#include <limits>
#include <sstream>
#include <string>

#include <boost/asio/signal_set.hpp>
#include <sys/prctl.h>
#include <unistd.h>

#include "agent/executors/calculation.h"
#include "common/net/asio_loop.h"

namespace baton::agent {
namespace {

std::string file_named_by(const char* variable) {
  const char* path = std::getenv(variable);
  return path == nullptr ? "" : path;
}

// Renames, so that the agent never reads half of it.
void replace_file(const std::string& path, const std::string& text) {
  if (path.empty()) return;
  const std::string next = path + ".new";
  if (std::ofstream(next) << text << std::flush) std::rename(next.c_str(), path.c_str());
}

// The checkpoint is "VALUES_DONE RESULT_SO_FAR MILLISECONDS_SPENT".
class Computation {
 public:
  explicit Computation(const Calculation& calculation) : calculation_(calculation) {}

  Number run() {
    resume();
    if (::access(file_named_by("BATON_CHECKPOINT_REQUEST_FILE").c_str(), F_OK) == 0) save();
    await_request();
    loop_.post([this] { next_value(); });
    loop_.run();
    return result_;
  }

 private:
  void resume() {
    std::int64_t spent = 0;
    std::ifstream file(checkpoint_);
    if (file >> done_ >> result_ >> spent && done_ <= count()) {
      began_ -= std::clamp(Millis(spent), Millis(0), calculation_.duration);
      tell("continuing from the checkpoint after value ");
    } else {
      done_ = 0;
      replace_file(progress_, "0 started\n");
    }
  }

  void await_request() {
    requests_.async_wait([this](const boost::system::error_code& error, int) {
      if (error) return;
      save();
      await_request();
    });
  }

  void next_value() {
    if (done_ == count()) return loop_.stop();
    const Millis due =
        calculation_.duration * static_cast<int>(done_ + 1) / static_cast<int>(count());
    loop_.call_at(began_ + due, [this] {
      result_ = calculation_.step(result_, done_);
      ++done_;
      save();
      tell("value ");
      next_value();
    });
  }

  void save() const {
    std::ostringstream text;
    text.precision(std::numeric_limits<Number>::max_digits10);
    text << done_ << ' ' << result_ << ' '
         << std::chrono::duration_cast<Millis>(loop_.now() - began_).count() << '\n';
    replace_file(checkpoint_, text.str());
  }

  void tell(const std::string& what) const {
    const std::string line = what + std::to_string(done_) + " of " + std::to_string(count()) +
                             ": " + number_text(result_) + "\n";
    std::cerr << line;
    replace_file(progress_, std::to_string(100 * done_ / count()) + " " + line);
  }

  [[nodiscard]] std::size_t count() const { return calculation_.values.size(); }

  const Calculation& calculation_;
  const std::string checkpoint_ = file_named_by("BATON_CHECKPOINT_FILE");
  const std::string progress_ = file_named_by("BATON_PROGRESS_FILE");
  AsioLoop loop_;
  boost::asio::signal_set requests_{loop_.context(), SIGUSR1};
  MonoTime began_ = loop_.now();
  std::size_t done_ = 0;
  Number result_ = 0;
};

}  // namespace

int compute_main(const char* argument) {
  ::prctl(PR_SET_NAME, kComputeProgram);
  const auto calculation = parse_calculation(
      std::string(std::istreambuf_iterator<char>(std::cin), {}), Millis(std::atoll(argument)));
  if (!calculation.ok()) {
    std::cerr << calculation.status().message() << '\n';
    return 2;
  }
  Computation computation(calculation.value());
  std::cout << number_text(computation.run()) << std::flush;
  std::_Exit(std::cout ? 0 : 1);  // Keeps the handler, so that a late SIGUSR1 cannot kill us.
}

}  // namespace baton::agent
