// Compares the ledger with the oracle on random entries, with crashes in between.
//
// BATON_SEED repeats one run; BATON_MODEL_RUNS sets the number of runs.
#include <map>
#include <set>

#include "center/core/audit/auditor.h"
#include "tests/model/ledger/checks.h"
#include "tests/model/ledger/entry_bytes.h"
#include "tests/model/ledger/generator.h"
#include "tests/support/catch.h"
#include "tests/support/environment.h"

namespace baton::center::model {
namespace {

// A ledger whose snapshots are read while further entries are applied.
class CrashingLedger {
 public:
  explicit CrashingLedger(Random random) : random_(random) {}

  Ledger& ledger() { return ledger_; }

  Effects apply(const Entry& entry) {
    log_.push_back(entry);
    Effects effects = ledger_.apply(entry);
    read_some_pages();
    return effects;
  }

  // Restores the last complete snapshot and replays the log. Complains if the result differs.
  Complaint crash() {
    const std::uint64_t hash = ledger_.state_hash();
    Ledger restored;
    if (!pages_.empty()) {
      Result<Ledger> result = Ledger::restore(pages_);
      if (!result.ok()) return result.status().to_string();
      restored = std::move(result).value();
    }
    for (const Entry& entry : log_) {
      if (entry.index > restored.index()) restored.apply(entry);
    }
    reading_.reset();
    ledger_ = std::move(restored);
    if (ledger_.state_hash() != hash) return "the replay gives another state hash";
    return {};
  }

 private:
  void read_some_pages() {
    if (!reading_ && random_.one_in(20)) {
      reading_ = ledger_.snapshot();
      new_pages_.clear();
      return;
    }
    if (!reading_) return;
    for (std::uint64_t i = random_.below(6); i > 0; --i) {
      std::optional<std::string> page = reading_->next_page();
      if (page) {
        new_pages_.push_back(*std::move(page));
        continue;
      }
      reading_.reset();
      pages_ = std::move(new_pages_);
      return;
    }
  }

  Random random_;
  Ledger ledger_;
  std::vector<Entry> log_;
  std::unique_ptr<LedgerSnapshot> reading_;
  std::vector<std::string> new_pages_;
  std::vector<std::string> pages_;  // the last complete snapshot
};

struct Uses {
  bool restores = false;
  bool copies = false;
  bool moves = false;
  bool users = false;
  bool marks = false;
  bool workflows = false;
  bool polls = false;
  bool retention = false;
  bool inboxes = false;
};

// Runs one seed and returns the first complaint, if any. It is finalized after two thirds.
Complaint run(std::uint64_t seed, std::uint64_t entries, Rules first, Uses uses) {
  Random random(seed);
  Oracle oracle;
  Generator generator(random.next(), oracle);
  const bool fills_pages = seed % 4 == 0;
  if (fills_pages) generator.fill_pages(5);
  if (uses.restores) generator.use_restores();
  if (uses.copies) generator.use_copies();
  if (uses.moves) generator.use_moves();
  if (uses.users) generator.use_users();
  if (uses.marks) generator.use_marks();
  if (uses.workflows) generator.use_workflows();
  if (uses.polls) generator.use_polls();
  if (uses.retention) generator.use_retention();
  if (uses.inboxes) generator.use_inboxes();
  CrashingLedger real(random.fork());
  InvariantChecker checker;
  // One auditor sees everything, one restarts from each restored ledger, and one from nothing.
  Auditor auditor;
  Auditor restarted;
  Auditor late;
  for (std::uint64_t i = 1; i <= entries; ++i) {
    const Entry entry =
        at_level(generator.next(Lsn(i)), 3 * i <= 2 * entries ? first : kRulesNewest);
    const Effects expected = oracle.apply(entry);
    const Effects effects = real.apply(entry);
    generator.learn(effects);
    const auto found = [&](const Complaint& c) { return "entry " + std::to_string(i) + ": " + *c; };
    if (const auto c = compare_effects(effects, expected, entry.rules)) return found(c);
    if (const auto c = checker.check(entry, effects)) return found(c);
    for (Auditor* one : {&auditor, &restarted, &late}) {
      if (one->check(entry.index, effects.transitions, effects.rated) != 0)
        return found(one->last().what);
    }
    if (i % 10 == 0) {
      if (const auto c = compare_state(real.ledger(), oracle)) return found(c);
    }
    if (i % 50 == 0) {
      const std::string disagreement = auditor.disagreement(real.ledger());
      if (!disagreement.empty()) return found(disagreement);
    }
    if (random.one_in(fills_pages ? 12 : 60)) {
      if (const auto c = real.crash()) return found(c);
      if (const auto c = compare_state(real.ledger(), oracle)) return "after a crash, " + found(c);
      restarted.begin_at(real.ledger());
      late.begin_anywhere();
    }
  }
  return {};
}

// CI takes a third of the runs.
void check_runs(Rules rules, std::uint64_t all_runs, Uses uses = {}) {
  const std::uint64_t usual_runs = testing::is_slow_run() ? all_runs : (all_runs + 2) / 3;
  const std::uint64_t first = testing::number_from_environment("BATON_SEED", 1);
  const std::uint64_t runs = testing::number_from_environment("BATON_SEED", 0) != 0
                                 ? 1
                                 : testing::number_from_environment("BATON_MODEL_RUNS", usual_runs);
  for (std::uint64_t seed = first; seed < first + runs; ++seed) {
    const Complaint complaint = run(seed, 400, rules, uses);
    INFO("BATON_SEED=" << seed);
    CHECK(complaint.value_or("") == "");
    if (complaint) break;
  }
}

TEST_CASE("the ledger does what the oracle does, through crashes") { check_runs(kRulesNewest, 16); }

TEST_CASE("the ledger does what the oracle does, at an older level and after finalize") {
  check_runs(GENERATE(Rules::k1, Rules::k5, Rules::k6, Rules::k7), 3);
}

TEST_CASE("the ledger does what the oracle does, through restores") {
  check_runs(kRulesNewest, 3, {.restores = true});
}

TEST_CASE("the ledger does what the oracle does, with users and a catalog") {
  check_runs(kRulesNewest, 4, {.restores = true, .users = true});
}

TEST_CASE("the ledger does what the oracle does, with polls that end and begin again") {
  check_runs(kRulesNewest, 6, {.polls = true});
}

TEST_CASE("the ledger does what the oracle does, with marks") {
  check_runs(kRulesNewest, 4, {.restores = true, .marks = true});
}

TEST_CASE("the ledger does what the oracle does, with copies") {
  check_runs(kRulesNewest, 2, {.copies = true});
  check_runs(kRulesNewest, 2, {.restores = true, .copies = true});
  check_runs(Rules::k5, 1, {.copies = true});
}

TEST_CASE("the ledger does what the oracle does, with drains and moves") {
  check_runs(kRulesNewest, 2, {.copies = true, .moves = true});
  check_runs(kRulesNewest, 1, {.restores = true, .copies = true, .moves = true});
  check_runs(Rules::k6, 1, {.copies = true, .moves = true});
}

TEST_CASE("the ledger does what the oracle does, with workflows and rates") {
  check_runs(kRulesNewest, 9, {.workflows = true});
  check_runs(kRulesNewest, 2, {.restores = true, .workflows = true});
  check_runs(Rules::k6, 2, {.workflows = true});
}

TEST_CASE("the ledger does what the oracle does, with finished_max and dead tasks that expire") {
  check_runs(kRulesNewest, 3, {.retention = true});
  check_runs(kRulesNewest, 6, {.restores = true, .workflows = true, .retention = true});
  check_runs(Rules::k7, 2, {.workflows = true, .retention = true});
}

TEST_CASE("the ledger does what the oracle does, with pieces, messages and requests to cancel") {
  check_runs(kRulesNewest, 9, {.inboxes = true});
  check_runs(kRulesNewest, 3, {.restores = true, .retention = true, .inboxes = true});
  check_runs(Rules::k7, 2, {.inboxes = true});
}

// Returns true if the invariants alone detect the planted mistake.
bool breaks_invariants(Mistake mistake) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    Random random(seed);
    Oracle wrong(mistake);
    Generator generator(random.next(), wrong);
    InvariantChecker checker;
    for (std::uint64_t i = 1; i <= 400; ++i) {
      const Entry entry = generator.next(Lsn(i));
      const Effects effects = wrong.apply(entry);
      generator.learn(effects);
      if (checker.check(entry, effects)) return true;
    }
  }
  return false;
}

// Runs all faulty oracles beside a correct one. A mistake is detected at the first difference.
void check_mistakes(Mistake first, Mistake last) {
  std::set<int> hidden;
  for (int n = static_cast<int>(first); n <= static_cast<int>(last); ++n) hidden.insert(n);
  for (std::uint64_t seed = 1; seed <= 200 && !hidden.empty(); ++seed) {
    Random random(seed);
    Oracle right;
    Generator generator(random.next(), right);
    generator.use_agents(first == Mistake::kFeedsOverloaded);
    if (first == Mistake::kLateSaveWins) generator.use_workflows();
    if (first == Mistake::kHolderExpires) generator.use_retention();
    if (first == Mistake::kAnyKeep) generator.use_inboxes();
    std::map<int, Oracle> wrong;
    for (const int n : hidden) wrong.emplace(n, Oracle(static_cast<Mistake>(n)));
    for (std::uint64_t i = 1; i <= 300 && !hidden.empty(); ++i) {
      const Entry entry = generator.next(Lsn(i));
      const Effects expected = right.apply(entry);
      generator.learn(expected);
      std::erase_if(hidden,
                    [&](int n) { return compare_effects(wrong.at(n).apply(entry), expected); });
    }
  }
  for (const int n : hidden) FAIL_CHECK("mistake " << n << " is not found");
}

TEST_CASE("the comparison tells a ledger with any mistake planted from a right one") {
  SECTION("tasks") { check_mistakes(Mistake::kNoFencing, Mistake::kNoTotalAttempts); }
  SECTION("agents") { check_mistakes(Mistake::kFeedsOverloaded, Mistake::kFlaps); }
  SECTION("inboxes") { check_mistakes(Mistake::kAnyKeep, Mistake::kCancelSparesChildren); }
  if (!testing::is_slow_run()) return;
  SECTION("workflows") { check_mistakes(Mistake::kLateSaveWins, Mistake::kIdleKeyForgets); }
  SECTION("dead tasks") { check_mistakes(Mistake::kHolderExpires, Mistake::kDependencyExpires); }
}

TEST_CASE("the auditor tells a ledger without fencing from a right one") {
  const auto is_found = [](Mistake mistake) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
      Oracle oracle(mistake);
      Generator generator(Random(seed).next(), oracle);
      Auditor auditor;
      for (std::uint64_t i = 1; i <= 400; ++i) {
        const Effects effects = oracle.apply(generator.next(Lsn(i)));
        generator.learn(effects);
        if (auditor.check(Lsn(i), effects.transitions) != 0) return true;
      }
    }
    return false;
  };
  CHECK(is_found(Mistake::kNoFencing));
  CHECK_FALSE(is_found(Mistake::kNone));
}

TEST_CASE("the invariants alone tell a ledger that breaks them") {
  for (const Mistake mistake :
       {Mistake::kNoFencing, Mistake::kAnySession, Mistake::kCreditAdds, Mistake::kOldCredit,
        Mistake::kRepeatAnticipates, Mistake::kRunsTwice, Mistake::kBearersTakeAll}) {
    INFO("mistake " << static_cast<int>(mistake));
    CHECK(breaks_invariants(mistake));
  }
  CHECK_FALSE(breaks_invariants(Mistake::kNone));
}

}  // namespace
}  // namespace baton::center::model
