// Bench: an event feed on a real archive, with hand-made entries and the events that they should give.
#pragma once

#include <algorithm>

#include "center/service/event_feed.h"
#include "common/base/random.h"
#include "tests/support/catch.h"
#include "tests/support/manual_loop.h"
#include "tests/support/sim_env.h"

namespace event_feed_test {

using namespace baton;
using namespace baton::center;
using namespace std::chrono_literals;

using Lines = std::vector<std::string>;
inline constexpr std::int64_t kStartMs = 1'000'000;

inline TaskId task(std::uint64_t offset) { return {ShardId(1), Offset(offset)}; }

inline v1::Follow after(std::uint64_t index, std::uint32_t n = 0) {
  v1::Follow follow;
  follow.mutable_after()->set_index(index);
  follow.mutable_after()->set_n(n);
  return follow;
}

inline std::string line(std::uint64_t index, std::uint64_t n, std::string_view cause,
                        std::uint64_t id, const EventLabel& label, const std::string& who) {
  return std::to_string(index) + "." + std::to_string(n) + " " + std::string(cause) + " #" +
         std::to_string(TaskId(id).offset().value()) + " " + label.queue + "/" + label.type + " " +
         who;
}

inline Lines lines_of(const v1::Events& page) {
  Lines lines;
  for (const v1::EventRun& run : page.run()) {
    const auto label =
        run.label() ? page.label(static_cast<int>(run.label()) - 1) : v1::EventLabel();
    const auto& party = page.party(static_cast<int>(run.party()) - 1);
    for (std::uint32_t i = 0; i < run.count(); ++i) {
      lines.push_back(line(run.index(), run.n() + i, run.cause(), run.task() + i,
                           {label.queue(), label.type()},
                           party.consumer() + "@" + party.manager()));
    }
  }
  return lines;
}

inline std::uint64_t at(std::uint32_t generation, std::uint64_t index) {
  return public_index(Generation(generation), Lsn(index));
}

inline Lines with(Lines lines, const std::string& text) {
  std::erase_if(lines, [&](const std::string& one) { return one.find(text) == std::string::npos; });
  return lines;
}

struct Bench {
  explicit Bench(std::size_t memory = EventFeed::kMemoryBytes, std::uint64_t segment_bytes = 20'000,
                 std::uint64_t bytes_max = 1 << 30) {
    archive = Archive::open(loop, worker, env, {"/archive", bytes_max, segment_bytes}, {}).value();
    archive->set_name_of([this](const SessionId& id) { return SessionName{id, consumer, "A"}; });
    new_feed(memory);
    page({});  // The feed keeps entries in memory only after a request.
  }
  void new_feed(std::size_t memory = EventFeed::kMemoryBytes) {
    feed.emplace(loop, worker, env, *archive, [](ShardId) { return "keeper"; }, memory);
  }
  void run(Duration length = EventFeed::kWakeEvery) {
    baton::testing::run_until_idle(loop, worker);
    loop.advance(length);
    baton::testing::run_until_idle(loop, worker);
  }
  std::uint64_t head() const { return archive->head().index.value(); }

  // These three add to the next entry and append the expected events to `all`.
  void come(const std::string& name) {
    consumer = name;
    AttachSession attach;
    attach.session = session;
    entry.batches.push_back({Incarnation(1), {attach}});
    facts.presence.push_back({Presence::Who::kConsumer, true, session, name, "A"});
    all.push_back(line(head() + 1, ++n, "up", 0, {}, name + "@A"));
  }
  void create(std::uint64_t first, std::uint32_t count, const EventLabel& label = {"q", ""}) {
    change({task(first), count, TaskState::kNone, TaskState::kReady, Cause::kCreated, {}, {}},
           label, "@keeper");
  }
  void ack(std::uint64_t offset, const EventLabel& label = {"q", ""}) {
    change({task(offset), 1, TaskState::kClaimed, TaskState::kDone, Cause::kAck, Token(9), session},
           label, consumer + "@A");
  }
  void change(const Transition& transition, const EventLabel& label, const std::string& who) {
    transitions.push_back(transition);
    facts.label_of.push_back(static_cast<std::uint32_t>(facts.labels.size()));
    facts.labels.push_back(label);
    for (std::uint32_t i = 0; i < transition.count; ++i) {
      all.push_back(line(head() + 1, ++n, to_string(transition.cause), transition.first.value() + i,
                         label, who));
    }
  }
  // Entry i has the time kStartMs + clock_off_ms + 10 * i.
  std::int64_t clock_off_ms = 0;
  void apply(bool with_facts = true) {
    const Lsn index(head() + 1);
    facts.time.ms = kStartMs + clock_off_ms + 10 * static_cast<std::int64_t>(index.value());
    const std::string bytes(1000, 'e');
    AppliedEntry applied{index, Term(1), bytes, entry, transitions, {}};
    if (with_facts) applied.facts = facts;
    archive->append(applied);
    feed->add(applied);
    entry = {};
    facts = {};
    transitions.clear();
    n = 0;
  }
  void fill(int entries) {
    for (int i = 0; i < entries; ++i) {
      if (random.next() % 40 == 0) come("w" + std::to_string(head()));
      for (std::uint64_t left = random.next() % 4; left > 0; --left) {
        const EventLabel label{random.next() % 2 ? "q" : "r", random.next() % 2 ? "t" : ""};
        const std::uint64_t offset = 1 + random.next() % 100;
        random.next() % 2 ? create(offset, 5, label) : ack(offset, label);
      }
      apply();
    }
  }
  // Five entries with a task each. Generation 2 begins at the third, and 5 at the fourth.
  void fill_across_restores() {
    feed->set_lineage({{{Generation(2), Lsn(3)}, {Generation(5), Lsn(4)}}});
    for (std::uint64_t offset = 1; offset <= 5; ++offset) {
      create(offset, 1);
      apply();
    }
  }

  std::uint64_t ask(const v1::Follow& follow, std::uint64_t connection = 1) {
    const std::uint64_t request = ++requests;
    const auto answer = [this, request](const Result<v1::Events>& events) {
      REQUIRE(answers.emplace(request, events).second);
    };
    const Status taken =
        feed->follow({connection, request}, follow, {answer, [this] { return room; }});
    if (!taken.ok()) answer(taken);
    return request;
  }
  Result<v1::Events> answer_to(const v1::Follow& follow) {
    const std::uint64_t request = ask(follow);
    run();
    return answers.at(request);
  }
  v1::Events page(const v1::Follow& follow) { return answer_to(follow).value(); }
  // Reads pages until the reader has caught up.
  Lines read(v1::Follow follow) {
    Lines lines;
    pages.clear();
    do {
      pages.push_back(page(follow));
      for (std::string& one : lines_of(pages.back())) lines.push_back(std::move(one));
      *follow.mutable_after() = pages.back().cursor();
    } while (!pages.back().caught_up());
    return lines;
  }
  // Reads pages of `last` events backwards until nothing is older.
  Lines read_back(v1::Follow follow, std::uint32_t last) {
    follow.set_last(last);
    Lines lines;
    pages.clear();
    do {
      pages.push_back(page(follow));
      const Lines older = lines_of(pages.back());
      REQUIRE(older.size() <= last);
      lines.insert(lines.begin(), older.begin(), older.end());
      *follow.mutable_after() = pages.back().cursor();
    } while (!pages.back().caught_up());
    return lines;
  }
  Lines all_from(std::uint64_t index) const {
    return {std::ranges::find_if(all, [&](const auto& one) { return std::stoull(one) >= index; }),
            all.end()};
  }

  baton::testing::ManualLoop loop;
  baton::testing::ManualWorker worker{loop};
  sim::SimEnv disk;
  DurableEnv env{disk};
  std::unique_ptr<Archive> archive;
  std::optional<EventFeed> feed;
  Random random{7};

  const SessionId session{Uuid{1, 1}};
  std::string consumer = "w";
  Entry entry;
  EventFacts facts;
  std::vector<Transition> transitions;
  std::uint64_t n = 0;
  Lines all;

  bool room = true;
  std::uint64_t requests = 0;
  std::map<std::uint64_t, Result<v1::Events>> answers;
  std::vector<v1::Events> pages;
};

}  // namespace event_feed_test
