#include "client/exec/child_process.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <boost/asio/buffer.hpp>
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace baton::exec {
namespace {

// How long to keep reading after the command exits. A background process may hold the pipe open,
// but its later output is not part of the result.
constexpr Duration kOutputGrace = std::chrono::seconds(1);
constexpr std::size_t kReadBytes = std::size_t{64} << 10;

struct Pipe {
  std::array<int, 2> ends{-1, -1};
  Pipe() = default;
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;
  ~Pipe() {
    for (const int end : ends) {
      if (end >= 0) ::close(end);
    }
  }
  Status open() {
    if (::pipe2(ends.data(), O_CLOEXEC) == 0) return {};
    return {ErrorCode::kUnavailable, std::string("cannot create a pipe: ") + std::strerror(errno)};
  }
  int take(std::size_t end) { return std::exchange(ends[end], -1); }
};

}  // namespace

std::string ChildExit::to_string() const {
  if (signal != 0) return "killed by signal " + std::to_string(signal);
  return "exit code " + std::to_string(code);
}

ChildProcess::ChildProcess(AsioLoop& loop, Guardian& guardian, Spec spec, Done done)
    : loop_(loop),
      guardian_(guardian),
      spec_(std::move(spec)),
      done_(std::move(done)),
      input_(loop.context()),
      output_(loop.context()),
      buffer_(kReadBytes) {}

ChildProcess::~ChildProcess() { loop_.cancel(output_timer_); }

Result<std::shared_ptr<ChildProcess>> ChildProcess::start(AsioLoop& loop, Guardian& guardian,
                                                          Spec spec, Done done) {
  auto child = std::make_shared<ChildProcess>(loop, guardian, std::move(spec), std::move(done));
  BATON_RETURN_IF_ERROR(child->begin());
  child->write_input();
  child->read_output();
  return child;
}

Status ChildProcess::begin() {
  Pipe in;
  Pipe out;
  BATON_RETURN_IF_ERROR(in.open());
  BATON_RETURN_IF_ERROR(out.open());
  BATON_ASSIGN_OR_RETURN(command_,
                         guardian_.begin(spec_.environment, in.ends[0], out.ends[1],
                                         [self = shared_from_this()](int error, int status) {
                                           self->on_exit(error, status);
                                         }));
  input_.assign(in.take(1));
  output_.assign(out.take(0));
  return {};
}

void ChildProcess::on_exit(int error, int status) {
  exited_ = true;
  if (error != 0) {
    exit_.start = Status(ErrorCode::kUnavailable,
                         std::string("cannot start /bin/sh: ") + std::strerror(error));
  } else if (WIFEXITED(status)) {
    exit_.code = WEXITSTATUS(status);
  } else {
    exit_.signal = WTERMSIG(status);
  }
  output_timer_ = loop_.call_after(kOutputGrace, [self = shared_from_this()] {
    self->output_timer_ = 0;
    self->output_ended_ = true;
    self->finish_if_over();
  });
  finish_if_over();
}

void ChildProcess::write_input() {
  if (written_ == spec_.input.size()) {
    boost::system::error_code ignored;
    input_.close(ignored);
    return;
  }
  input_.async_write_some(
      boost::asio::buffer(spec_.input.data() + written_, spec_.input.size() - written_),
      [self = shared_from_this()](const boost::system::error_code& error, std::size_t bytes) {
        // A command need not read its input, so a broken pipe is not a failure.
        self->written_ = error ? self->spec_.input.size() : self->written_ + bytes;
        self->write_input();
      });
}

void ChildProcess::read_output() {
  output_.async_read_some(
      boost::asio::buffer(buffer_),
      [self = shared_from_this()](const boost::system::error_code& error, std::size_t bytes) {
        if (error) {
          self->output_ended_ = true;
          self->finish_if_over();
          return;
        }
        self->exit_.output.add({self->buffer_.data(), bytes});
        self->read_output();
      });
}

void ChildProcess::finish_if_over() {
  if (!exited_ || !output_ended_ || !done_) return;
  boost::system::error_code ignored;
  input_.close(ignored);
  output_.close(ignored);
  loop_.cancel(output_timer_);
  Done done = std::exchange(done_, nullptr);
  done(std::move(exit_));
}

void ChildProcess::terminate(Duration grace) {
  if (terminating_ || exited_) return;
  terminating_ = true;
  guardian_.end(command_, grace);
}

}  // namespace baton::exec
