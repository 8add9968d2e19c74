#include "tests/sim/workflows/inbox_book.h"

#include <sstream>
#include <utility>

namespace baton::sim {
namespace {

constexpr Duration kReadingLimit = 5s;  // for each request

void read_rest(client::Admin& admin, TaskId task, Token token, const InboxReading& so_far,
               const std::function<void(Result<InboxReading>)>& done) {
  const std::size_t size = so_far.journal().size();
  const bool has_all = so_far.pieces.size() == so_far.info.piece_bytes.size();
  if (has_all && size == 0) return done(so_far);
  admin.checkpoint_piece(task, has_all ? size / 2 : size, token, kReadingLimit,
                         [=, &admin](const Result<std::string>& piece) {
                           if (!piece.ok()) return done(piece.status());
                           InboxReading reading = so_far;
                           (has_all ? reading.middle : reading.pieces.emplace_back()) =
                               piece.value();
                           has_all ? done(reading) : read_rest(admin, task, token, reading, done);
                         });
}

}  // namespace

std::string InboxReading::journal() const {
  std::string joined;
  for (const std::string& piece : pieces) joined += piece;
  return joined;
}

std::vector<std::string> InboxReading::steps() const {
  std::vector<std::string> words;
  std::istringstream lines(journal());
  for (std::string line; std::getline(lines, line);)
    words.push_back(line.substr(0, line.find(' ')));
  return words;
}

std::vector<std::string> InboxReading::received() const {
  std::vector<std::string> names = steps();
  std::erase_if(names, [](const std::string& step) { return step == "work" || step == "cancel"; });
  return names;
}

void read_workflow(client::Admin& admin, TaskId task, Token token, SimTime now,
                   std::function<void(Result<InboxReading>)> done) {
  admin.task_workflow(task, token, kReadingLimit,
                      [=, &admin, done = std::move(done)](const Result<WorkflowInfo>& info) {
                        if (!info.ok()) return done(info.status());
                        read_rest(admin, task, token, {now, info.value()}, done);
                      });
}

}  // namespace baton::sim
