#include "common/raft/raft_core.h"

#include <algorithm>
#include <cstdarg>
#include <cstddef>
#include <cstdio>
#include <string>

#include "common/base/check.h"

// Version 0.22.1 defines a struct inside a sizeof, which C++ forbids. Only an assertion uses it.
#if defined(__clang__)
#pragma clang diagnostic ignored "-Wkeyword-macro"
#endif
#define sizeof(...) 0  // NOLINT
extern "C" {
#include <raft.h>
}
#undef sizeof

namespace baton {
namespace {

// C-Raft wants a configuration in entry 1 or in a snapshot, and a log of Baton may have neither. So it
// counts one further, and always starts from a snapshot.
raft_index to_raft(Lsn index) { return index.value() + 1; }
Lsn from_raft(raft_index index) { return Lsn(index == 0 ? 0 : index - 1); }

constexpr char kNoAddress[] = "-";
char no_batch;  // C-Raft wants each entry that it is given to name an allocation.

raft_configuration configuration_of(const std::vector<MemberId>& voters) {
  raft_configuration configuration{};
  for (const MemberId id : voters) {
    const std::string distinct = std::to_string(id.value());
    BATON_CHECK(raft_configuration_add(&configuration, id.value(), distinct.c_str(), RAFT_VOTER) ==
                0);
  }
  return configuration;
}

std::vector<raft_entry> entries_of(std::span<const Term> terms, void* batch) {
  std::vector<raft_entry> entries;
  entries.reserve(terms.size());
  for (const Term term : terms)
    entries.push_back({term.value(), RAFT_COMMAND, {nullptr, 0}, batch});
  return entries;
}

raft_event event_of(raft_event_type type) {
  raft_event event{};
  event.type = type;
  return event;
}

raft_message message_of(raft_message_type type) {
  raft_message message{};
  message.type = type;
  return message;
}

}  // namespace

RaftCore::RaftCore(const Start& start, MonoTime now)
    : raft_(std::make_unique<raft>()), election_timeout_(start.election_timeout) {
  BATON_CHECK(raft_init(raft_.get(), nullptr, nullptr, start.self.value(), kNoAddress) == 0);
  raft_->tracer = nullptr;  // The default formats every line, into a buffer that all threads share.
  raft_seed(raft_.get(), start.seed);
  raft_set_pre_vote(raft_.get(), true);
  raft_set_election_timeout(raft_.get(), static_cast<unsigned>(election_timeout_ / Millis(1)));

  const raft_index base = to_raft(start.committed.index);
  raft_snapshot_metadata snapshot{base, start.committed.term.value(),
                                  configuration_of(start.voters), base};
  std::vector<raft_entry> entries = entries_of(start.later, &no_batch);
  raft_event event = event_of(RAFT_START);
  event.start = {std::max(start.term, start.committed.term).value(),
                 start.voted_for.value(),
                 &snapshot,
                 base + 1,
                 entries.data(),
                 static_cast<unsigned>(entries.size())};
  step(event, now);
}

RaftCore::~RaftCore() { raft_close(raft_.get(), nullptr); }

Term RaftCore::term() const { return Term(raft_current_term(raft_.get())); }
MemberId RaftCore::voted_for() const { return MemberId(raft_voted_for(raft_.get())); }
bool RaftCore::leads() const { return raft_state(raft_.get()) == RAFT_LEADER; }
bool RaftCore::is_candidate() const {
  return raft_state(raft_.get()) == RAFT_CANDIDATE && !raft_->candidate_state.in_pre_vote;
}
Lsn RaftCore::commit() const { return from_raft(raft_commit_index(raft_.get())); }

RaftCore::Stepped RaftCore::step(raft_event& event, MonoTime now) {
  event.time = static_cast<raft_time>((now.time_since_epoch() + ahead_) / Millis(1));
  raft_update update{};
  BATON_CHECK(raft_step(raft_.get(), &event, &update) == 0);
  Stepped stepped;
  if ((update.flags & RAFT_UPDATE_ENTRIES) != 0) {
    stepped.first_new = from_raft(update.entries.index);
    if (update.entries.batch->type == RAFT_BARRIER) {
      barrier_ = true;
      raft_free(update.entries.batch->batch);
    }
  }
  for (const raft_message& sent : std::span(update.messages.batch, update.messages.n)) {
    const MemberId to(sent.server_id);
    if (sent.type == RAFT_REQUEST_VOTE) {
      const raft_request_vote& request = sent.request_vote;
      messages_.push_back(
          {to, RequestVote{{Term(request.last_log_term), from_raft(request.last_log_index)},
                           request.pre_vote}});
    } else if (sent.type == RAFT_REQUEST_VOTE_RESULT) {
      const raft_request_vote_result& vote = sent.request_vote_result;
      messages_.push_back({to, Vote{Term(vote.term), vote.vote_granted, vote.pre_vote}});
    } else if (sent.type == RAFT_APPEND_ENTRIES_RESULT) {
      stepped.rejected = sent.append_entries_result.rejected != 0;
      if (!stepped.rejected)
        messages_.push_back({to, Ack{from_raft(sent.append_entries_result.last_log_index)}});
    }
  }
  const raft_index change = raft_->configuration_uncommitted_index;
  if (change != 0 && change <= raft_commit_index(raft_.get())) {
    raft_event committed = event_of(RAFT_CONFIGURATION);
    committed.configuration = {change, configuration_of(changing_)};
    step(committed, now);
  }
  return stepped;
}

RaftCore::Stepped RaftCore::receive(MemberId from, raft_message& message, MonoTime now) {
  message.server_id = from.value();
  message.server_address = kNoAddress;
  raft_event event = event_of(RAFT_RECEIVE);
  event.receive.message = &message;
  return step(event, now);
}

void RaftCore::tick(MonoTime now) {
  raft_event event = event_of(RAFT_TIMEOUT);
  step(event, now);
}

void RaftCore::campaign(MonoTime now) {
  BATON_CHECK(!leads());
  ahead_ += 2 * election_timeout_;
  tick(now);
}

// No event only sets the term. A request for a vote does, and one with an empty log gets no vote.
void RaftCore::see_term(Term term, MonoTime now) {
  BATON_CHECK(term > this->term());
  const MemberId nobody(~raft_id{0});
  raft_message message = message_of(RAFT_REQUEST_VOTE);
  message.request_vote = {2, term.value(), nobody.value(), 0, 0, true, false};
  receive(nobody, message, now);
  messages_.pop_back();
}

void RaftCore::stored(Lsn index, MonoTime now) {
  if (to_raft(index) <= raft_->last_stored) return;
  raft_event event = event_of(RAFT_PERSISTED_ENTRIES);
  event.persisted_entries.index = to_raft(index);
  step(event, now);
}

// C-Raft counts the entries after its snapshot in 32 bits.
void RaftCore::forget(Lsn committed, MonoTime now) {
  if (to_raft(committed) <= raft_->trail.snapshot.index) return;
  raft_event event = event_of(RAFT_SNAPSHOT);
  event.snapshot = {{to_raft(committed), 0, {}, 0}, 0};
  step(event, now);
}

// The caller decides whether there is a leader to stay with. C-Raft would stay with a dead one until its
// own timer has run out.
void RaftCore::on_request_vote(MemberId from, const RequestVote& request, MonoTime now) {
  raft_message message = message_of(RAFT_REQUEST_VOTE);
  message.request_vote = {2,
                          (request.pre_vote ? term().next() : term()).value(),
                          from.value(),
                          to_raft(request.last.index),
                          request.last.term.value(),
                          true,
                          request.pre_vote};
  receive(from, message, now);
}

void RaftCore::on_vote(MemberId from, const Vote& vote, MonoTime now) {
  // In any other state C-Raft reads what only a candidate has.
  if (raft_state(raft_.get()) != RAFT_CANDIDATE ||
      vote.term != (vote.pre_vote ? term().next() : term()))
    return;
  if (vote.pre_vote != raft_->candidate_state.in_pre_vote) return;
  raft_message message = message_of(RAFT_REQUEST_VOTE_RESULT);
  message.request_vote_result = {2, vote.term.value(), vote.granted, vote.pre_vote, 0, 0};
  receive(from, message, now);
}

void RaftCore::on_timeout_now(MemberId from, LogPosition last, MonoTime now) {
  raft_message message = message_of(RAFT_TIMEOUT_NOW);
  message.timeout_now = {0, term().value(), to_raft(last.index), last.term.value()};
  receive(from, message, now);
}

std::optional<Lsn> RaftCore::on_append(MemberId from, LogPosition prev, std::span<const Term> terms,
                                       Lsn commit, MonoTime now) {
  BATON_CHECK(!leads());
  // C-Raft frees the allocation unless it takes an entry.
  void* const batch = terms.empty() ? nullptr : raft_malloc(1);
  std::vector<raft_entry> entries = entries_of(terms, batch);
  raft_message message = message_of(RAFT_APPEND_ENTRIES);
  message.append_entries = {0,
                            term().value(),
                            to_raft(prev.index),
                            prev.term.value(),
                            to_raft(commit),
                            entries.data(),
                            static_cast<unsigned>(entries.size())};
  const Stepped stepped = receive(from, message, now);
  if (stepped.first_new) raft_free(batch);
  if (stepped.rejected) return std::nullopt;
  return stepped.first_new.value_or(Lsn(prev.index.value() + terms.size() + 1));
}

void RaftCore::submit(MonoTime now) {
  BATON_CHECK(leads());
  raft_entry entry{term().value(), RAFT_COMMAND, {nullptr, 0}, &no_batch};
  raft_event event = event_of(RAFT_SUBMIT);
  event.submit = {&entry, 1};
  step(event, now);
}

void RaftCore::submit(const std::vector<MemberId>& voters, MonoTime now) {
  BATON_CHECK(leads() && raft_->configuration_uncommitted_index == 0);
  changing_ = voters;
  raft_configuration configuration = configuration_of(voters);
  raft_entry entry{term().value(), RAFT_CHANGE, {nullptr, 0}, &no_batch};
  BATON_CHECK(raft_configuration_encode(&configuration, &entry.buf) == 0);
  raft_configuration_close(&configuration);
  raft_event event = event_of(RAFT_SUBMIT);
  event.submit = {&entry, 1};
  step(event, now);
  raft_free(entry.buf.base);
}

void RaftCore::on_ack(MemberId from, Lsn stored, MonoTime now) {
  BATON_CHECK(leads());
  raft_message message = message_of(RAFT_APPEND_ENTRIES_RESULT);
  message.append_entries_result = {2, term().value(), 0, to_raft(stored), 0, 0};
  receive(from, message, now);
}

}  // namespace baton
