// The handler of POST /operations: a list of operations on claims, and perhaps a request for more.
//
// The list runs in rounds. A round has the next operation of each claim, so that the operations of one
// claim keep their order, while those of different claims share a ledger entry.

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "gateway/http/api/call.h"
#include "gateway/http/api/claiming.h"
#include "gateway/http/api/input.h"

namespace baton::http {
namespace {

// No round begins later than this.
constexpr Duration kOperationListTimeout = std::chrono::seconds(10);

struct ListedOperation {
  client::ShownClaim claim;
  ClaimOperation run;  // empty for a check
  Status outcome;
  std::uint64_t news = 0;
  ListedOperation* next = nullptr;  // of the same claim
};

ListedOperation read_listed_operation(Fields& fields) {
  constexpr std::string_view kNames[] = {"complete", "fail",       "release", "heartbeat",
                                         "progress", "checkpoint", "log",     "check"};
  constexpr ClaimOperation (*kReaders[])(Fields&) = {read_complete,  read_fail,     read_release,
                                                     read_heartbeat, read_progress, read_checkpoint,
                                                     read_log};
  ListedOperation item;
  const auto kind = fields.choice("op", kNames);
  if (!kind) {
    item.outcome = wrong(
        "op must be one of complete, fail, release, heartbeat, progress, checkpoint, log "
        "and check");
    return item;
  }
  item.claim.task = fields.task("taskId");
  item.claim.token = fields.token();
  fields.require(item.claim.task && item.claim.token, "taskId and token are required");
  if (*kind < std::size(kReaders)) item.run = kReaders[*kind](fields);
  item.outcome = fields.check();
  return item;
}

Result<client::ClaimWish> read_nested_wish(std::string_view object, const Exchange& exchange) {
  BATON_ASSIGN_OR_RETURN(std::vector<Field> members, read_members(object));
  Fields fields(std::move(members));
  client::ClaimWish wish = read_wish(fields, exchange, /*tasks_min=*/0);
  wish.queues = read_queues(fields);
  BATON_RETURN_IF_ERROR(fields.check());
  return wish;
}

class OperationList : public std::enable_shared_from_this<OperationList> {
 public:
  OperationList(const Reply& reply, std::vector<ListedOperation> items)
      : reply_(reply),
        claims_(*reply.cluster.claims),
        deadline_(reply.cluster.loop.now() + kOperationListTimeout),
        items_(std::move(items)) {}

  void start(std::optional<client::ClaimWish> wish) {
    link_claims();
    begin_round();
    if (wish && wish->tasks_max > 0) return claim(std::move(*wish));
    reply_.exchange->hooks = {.on_gone = [] {}, .brief = true};  // so that hanging up ends it
    taken_ = Deliveries();
    answer_if_whole();
  }

 private:
  // Chains the valid operations of each claim, and puts the first of each into the next round.
  void link_claims() {
    std::vector<ListedOperation*> valid;
    for (ListedOperation& item : items_) {
      if (item.outcome.ok()) valid.push_back(&item);
    }
    std::ranges::sort(
        valid, {}, [](const ListedOperation* item) { return std::pair(item->claim.token, item); });
    ListedOperation* last = nullptr;
    for (ListedOperation* item : valid) {
      const bool follows = last != nullptr && last->claim.token == item->claim.token;
      (follows ? last->next : next_round_.emplace_back()) = item;
      last = item;
    }
  }

  void begin_round() {
    open_ = next_round_.size();
    std::vector<ListedOperation*> checks;
    for (ListedOperation* item : std::exchange(next_round_, {})) {
      if (!item->run) {
        checks.push_back(item);
        continue;
      }
      item->run(claims_, item->claim,
                [self = shared_from_this(), item](const client::OperationResult& result) {
                  item->news = result.news;
                  self->finish(*item, verdict_of(result));
                });
    }
    if (!checks.empty()) check(checks);
  }

  void check(const std::vector<ListedOperation*>& items) {
    std::vector<client::ShownClaim> shown;
    std::ranges::transform(items, std::back_inserter(shown), &ListedOperation::claim);
    claims_.check(shown, [self = shared_from_this(),
                          items](const Result<std::vector<bool>>& current) {
      for (std::size_t i = 0; i < items.size(); ++i) {
        const bool ended = current.ok() && !current.value()[i];
        self->finish(*items[i], ended ? Status(ErrorCode::kClaimSuperseded, "the claim has ended")
                                      : current.status());
      }
    });
  }

  void finish(ListedOperation& item, Status outcome) {
    item.outcome = std::move(outcome);
    if (item.next != nullptr) go_on_after(item);
    // The worker repeats what it has had no answer to, and late rounds must not overtake that.
    if (--open_ > 0 || reply_.exchange->over()) return;
    begin_round();
    answer_if_whole();
  }

  // What will be tried again must stay ahead of the claim's later operations, so these fail with it.
  void go_on_after(const ListedOperation& item) {
    if (reply_.exchange->over()) return;
    Status stop = item.run && is_retriable(item.outcome.code()) ? item.outcome : Status();
    if (stop.ok() && reply_.cluster.loop.now() >= deadline_)
      stop = {ErrorCode::kRetryLater, "the earlier operations of this request have taken 10 s"};
    if (stop.ok()) return next_round_.push_back(item.next);
    for (ListedOperation* later = item.next; later != nullptr; later = later->next)
      later->outcome = stop;
  }

  void claim(client::ClaimWish wish) {
    const auto self = shared_from_this();
    const bool brief = wish.wait == Duration(0);
    const auto id = claims_.take(std::move(wish), [self](Result<Deliveries> taken) {
      self->claim_error_ = taken.status();
      self->taken_ = taken.ok() ? std::move(taken).value() : Deliveries();
      self->answer_if_whole();
    });
    const auto give_back = [self, id] {
      self->taken_ ? release_unseen(self->claims_, *self->taken_) : self->claims_.withdraw(id);
    };
    reply_.exchange->hooks = {
        .on_gone = give_back, .on_closing = [self] { self->claims_.end_waits(); }, .brief = brief};
  }

  void answer_if_whole() {
    if (open_ > 0 || !taken_ || reply_.exchange->over()) return;
    JsonWriter json;
    json.list("results");
    for (const ListedOperation& item : items_) {
      json.object();
      if (item.news != 0) json.number("news", item.news);
      if (!item.outcome.ok()) Problem{item.outcome}.write(json.object("error")).end();
      json.end();
    }
    json.end();
    if (!claim_error_.ok()) Problem{claim_error_}.write(json.object("claimError")).end();
    reply_with_claims(reply_, std::move(json), std::move(*taken_));
  }

  const Reply reply_;
  client::BearerClaims& claims_;
  const MonoTime deadline_;
  std::vector<ListedOperation> items_;  // Never resized: the rounds point into it.
  std::vector<ListedOperation*> next_round_;
  std::size_t open_ = 0;  // operations of the current round without an outcome
  std::optional<Deliveries> taken_;
  Status claim_error_;
};

}  // namespace

Status run_operations(Call& call) {
  Fields& fields = call.fields;
  // A list of that name is in `call.list`, and not among the fields.
  fields.require(fields.find("operations") == nullptr, "operations must be one list of objects");
  std::optional<client::ClaimWish> wish;
  if (const Field* claim = fields.find("claim"))
    wish = fields.judged("claim", read_nested_wish(claim->text, *call.reply.exchange));
  fields.require(call.list || wish, "operations or claim is required");
  BATON_RETURN_IF_ERROR(fields.check());
  std::vector<ListedOperation> items;
  if (call.list) {
    items.reserve(call.list->size());
    for (std::vector<Field>& members : *call.list) {
      Fields of_item(std::move(members));
      items.push_back(read_listed_operation(of_item));
    }
  }
  std::make_shared<OperationList>(call.reply, std::move(items))->start(std::move(wish));
  return {};
}

}  // namespace baton::http
