#include "programs/baton/kit/task_ids.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "programs/baton/kit/input_reader.h"

namespace baton::commands {
namespace {

constexpr std::size_t kLineBytesMax = 4096;

class NamedIds final : public TaskIds {
 public:
  NamedIds(AsioLoop& loop, std::vector<std::string> words)
      : loop_(loop), words_(std::move(words)) {}

  void next(std::size_t max, Done done) override {
    if (reader_) return read_lines(max, std::move(done));
    std::vector<TaskId> ids;
    for (; next_ < words_.size() && ids.size() < max && words_[next_] != "-"; ++next_)
      ids.push_back(parse_task_id(words_[next_]).value());
    const bool input_next = next_ < words_.size() && words_[next_] == "-";
    if (!ids.empty() || !input_next) return answer(std::move(ids), std::move(done));
    ++next_;
    auto opened = InputReader::open(loop_, "-");
    if (!opened.ok()) return answer(opened.status(), std::move(done));
    reader_ = std::move(opened).value();
    read_lines(max, std::move(done));
  }

 private:
  void answer(Result<std::vector<TaskId>> ids, Done done) {
    loop_.post([done = std::move(done), ids = std::move(ids)]() mutable { done(std::move(ids)); });
  }

  void read_lines(std::size_t max, Done done) {
    auto ids = take_lines(max);
    if (!ids.ok() || !ids.value().empty()) return answer(std::move(ids), std::move(done));
    if (ended_) {
      reader_.reset();
      return next(max, std::move(done));  // More ids may follow the "-".
    }
    reader_->read([this, max, done = std::move(done)](Result<std::string> bytes) mutable {
      if (!bytes.ok()) return done(bytes.status());
      ended_ = bytes.value().empty();
      const Status text = ended_ ? lines_.end() : lines_.add(bytes.value());
      if (!text.ok()) return done(Status(text.code(), "standard input: " + text.message()));
      read_lines(max, std::move(done));
    });
  }

  Result<std::vector<TaskId>> take_lines(std::size_t max) {
    std::vector<TaskId> ids;
    std::string line;
    while (ids.size() < max && lines_.next(line)) {
      ++line_number_;
      line.resize(std::min(line.find_first_of(" \t\r"), line.size()));
      if (line.empty()) continue;
      auto id = parse_task_id(line);
      if (!id.ok()) return bad_line(id.status().message());
      ids.push_back(id.value());
    }
    if (ids.empty() && lines_.bytes() > kLineBytesMax) return bad_line("too long for a task id");
    return ids;
  }

  [[nodiscard]] Status bad_line(const std::string& why) const {
    return {ErrorCode::kInvalidArgument,
            "line " + std::to_string(line_number_) + " of standard input: " + why};
  }

  AsioLoop& loop_;
  const std::vector<std::string> words_;
  std::size_t next_ = 0;
  std::unique_ptr<InputReader> reader_;
  LineSplitter lines_;
  std::uint64_t line_number_ = 0;
  bool ended_ = false;
};

class ListedIds final : public TaskIds {
 public:
  ListedIds(AsioLoop& loop, client::Admin& admin, TaskListing listing, Duration timeout)
      : loop_(loop), admin_(admin), listing_(std::move(listing)), timeout_(timeout) {}

  void next(std::size_t max, Done done) override {
    if (ended_ || !ready_.empty())
      return loop_.post([this, max, done = std::move(done)] { done(take(max)); });
    // Where few tasks match, small pages would take many round trips.
    read(listing_.group || listing_.searches() ? kPageIdsMax : max, max, std::move(done));
  }

  [[nodiscard]] std::string warning() const override { return partial_warning(search_); }

 private:
  static constexpr std::size_t kPageIdsMax = 1000;

  void read(std::size_t limit, std::size_t max, Done done) {
    admin_.list_tasks(
        listing_.queue, listing_.state, listing_.filter, static_cast<std::uint32_t>(limit), cursor_,
        listing_.page_timeout(timeout_),
        [this, limit, max, done = std::move(done)](const Result<client::TaskPage>& page) mutable {
          // Long reasons can make a page too large; retry with fewer tasks.
          if (page.status().code() == ErrorCode::kTooLarge && limit > 1)
            return read(std::max<std::size_t>(1, limit / 4), max, std::move(done));
          if (!page.ok()) return done(page.status());
          add(page.value());
          // An empty page need not be the last: each page scans only a bounded part of the queue.
          if (ready_.empty() && !ended_) return read(limit, max, std::move(done));
          if (found_ == 0 && !listing_.queue.empty()) return ask_for_queue(std::move(done));
          done(take(max));
        });
  }

  void add(const client::TaskPage& page) {
    const std::optional<client::ErrorGroupId>& group = listing_.group;
    const auto has_all = [&] { return group && found_ == group->count; };
    for (const client::TaskInfo& task : page.tasks) {
      if (has_all() || (group && !group->covers(task))) continue;
      ready_.push_back(task.task);
      ++found_;
    }
    if (page.search) search_ = *page.search;
    cursor_ = page.next;
    ended_ = cursor_.empty() || has_all();
  }

  std::vector<TaskId> take(std::size_t max) {
    const auto end = ready_.begin() + static_cast<std::ptrdiff_t>(std::min(max, ready_.size()));
    std::vector<TaskId> ids(ready_.begin(), end);
    ready_.erase(ready_.begin(), end);
    return ids;
  }

  void ask_for_queue(Done done) {
    admin_.show_queue(listing_.queue, timeout_,
                      [done = std::move(done)](const Result<client::QueueDetail>& queue) {
                        if (!queue.ok()) return done(queue.status());
                        done(std::vector<TaskId>());
                      });
  }

  AsioLoop& loop_;
  client::Admin& admin_;
  const TaskListing listing_;
  const Duration timeout_;
  std::string cursor_;
  std::vector<TaskId> ready_;  // Listed, and not supplied yet.
  std::uint64_t found_ = 0;
  client::SearchProgress search_;
  bool ended_ = false;
};

}  // namespace

std::string partial_warning(const client::SearchProgress& search) {
  if (search.unreachable_shards.empty()) return "";
  std::string text = "warning: the result is partial, because ";
  text += search.unreachable_shards.size() == 1 ? "shard" : "shards";
  for (const ShardId shard : search.unreachable_shards)
    text += " " + std::to_string(shard.value()) + ",";
  text.pop_back();
  return text +
         " could not be searched: the manager is down, damaged or older than 0.5.0; see `baton "
         "shard ls`";
}

std::string check_id_word(const std::string& word) {
  return word == "-" ? "" : parse_task_id(word).status().message();
}

bool names_many(const std::vector<std::string>& words) {
  return words.size() > 1 || (words.size() == 1 && words.front() == "-");
}

std::unique_ptr<TaskIds> make_named_ids(AsioLoop& loop, std::vector<std::string> words) {
  return std::make_unique<NamedIds>(loop, std::move(words));
}

std::unique_ptr<TaskIds> make_listed_ids(AsioLoop& loop, client::Admin& admin, TaskListing listing,
                                         Duration timeout) {
  return std::make_unique<ListedIds>(loop, admin, std::move(listing), timeout);
}

}  // namespace baton::commands
