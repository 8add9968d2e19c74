// Query: the shared setup of short commands that ask a manager and print the answer.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "programs/baton/kit/runtime.h"

namespace baton::commands {

class Query {
 public:
  explicit Query(Runtime& runtime) : runtime_(runtime), client_(runtime.make_client()) {}

  // A part may use those that came before it.
  ~Query() {
    while (!parts_.empty()) parts_.pop_back();
  }

  [[nodiscard]] bool ready() const { return client_ != nullptr; }
  [[nodiscard]] client::Admin& admin() { return client_->admin(); }
  [[nodiscard]] Duration timeout() const { return runtime_.options().timeout; }
  [[nodiscard]] OutputFormat format() const { return runtime_.options().format; }
  // Returns true for a table on a terminal, whose form no program relies on.
  [[nodiscard]] bool is_for_person() const { return runtime_.is_for_person(); }
  [[nodiscard]] Output& out() { return runtime_.out(); }
  [[nodiscard]] AsioLoop& loop() { return runtime_.loop(); }
  [[nodiscard]] client::Client& client() { return *client_; }
  // Returns a further client, as Runtime::make_client() does.
  [[nodiscard]] std::unique_ptr<client::Client> make_client() { return runtime_.make_client(); }

  // Keeps `part` alive until the query ends, and destroys it before the client.
  template <class T>
  T& own(std::unique_ptr<T> part) {
    T& kept = *part;
    parts_.push_back(std::shared_ptr<T>(std::move(part)));
    return kept;
  }

  // Prints an error without finishing.
  void complain(const Status& status) { print_error(status, reached()); }
  void fail(const Status& status) { runtime_.fail(status, reached()); }
  void print_and_finish(const Json& object) {
    print_object(out(), format(), object);
    finish();
  }
  // Sets the handler of the first SIGINT or SIGTERM, which by default exits immediately.
  void on_interrupt(std::function<void(int signal)> act) {
    runtime_.set_on_interrupt(std::move(act));
  }
  // Finishes with `code`, or with 1 if writing to stdout failed.
  void finish(int code = 0) {
    if (!out().flush()) print_error("standard output was closed");
    runtime_.finish(out().ok() ? code : 1);
  }

 private:
  // Returns true if any manager has answered.
  [[nodiscard]] bool reached() const { return client_->metrics().connections_opened > 0; }

  Runtime& runtime_;
  std::unique_ptr<client::Client> client_;
  std::vector<std::shared_ptr<void>> parts_;
};

// Calls `ask` with a new query, runs until that finishes, and returns the exit code.
inline int run_query(CommonOptions common, const std::function<void(Query&)>& ask) {
  Runtime runtime(std::move(common));
  std::unique_ptr<Query> query;
  return runtime.run([&] {
    query = std::make_unique<Query>(runtime);
    if (query->ready()) ask(*query);
  });
}

}  // namespace baton::commands
