#include "center/service/queries/manager_queries.h"

#include <cstddef>

#include "center/service/queries/answers.h"
#include "center/service/queries/query_reply.h"
#include "center/storage/wire_values.h"
#include "common/base/limits.h"
#include "common/base/wire/wire_catalog.h"
#include "common/base/wire/wire_options.h"

namespace baton::center {
namespace {

constexpr std::size_t kQueryItemsMax = 65'536;  // Sessions or records in one query.

// Signals can make the claims of one session too large for a frame. This keeps the first ones, and
// tells the manager with RETRY_LATER to ask again for the rest.
void shorten_claims(v1::ResyncState& state) {
  constexpr std::size_t kSessionBytesMax = std::size_t{768} << 10;
  std::size_t bytes = 0;
  int kept = 0;
  while (kept < state.claim_size() && bytes < kSessionBytesMax)
    bytes += state.claim(kept++).ByteSizeLong();
  if (kept == state.claim_size()) return;
  state.mutable_claim()->DeleteSubrange(kept, state.claim_size() - kept);
  state.set_code(v1::RETRY_LATER);
}

void answer_resync(const Ledger& ledger, Incarnation asker, const v1::Resync& query,
                   v1::ChannelAnswer& answer) {
  if (query.session_size() > static_cast<int>(kQueryItemsMax)) {
    return set_status(invalid_query("resync: too many sessions"), &answer);
  }
  constexpr std::size_t kResyncBytesMax = std::size_t{3} << 20;
  v1::ResyncAnswer* states = answer.mutable_resync();
  std::size_t bytes = 0;
  for (const v1::ResyncSession& asked : query.session()) {
    const SessionId session(from_wire(asked.session()));
    v1::ResyncState& state = *states->add_session();
    encode_view(ledger.resync(session, ConnEpoch(asked.conn_epoch()), asker,
                              GrantNumber(asked.last_number())),
                session, &state);
    shorten_claims(state);
    // The answer must fit in a frame. The manager asks again for the remaining sessions.
    bytes += state.ByteSizeLong();
    if (bytes > kResyncBytesMax) return;
  }
}

// Treats a number that does not fit in a byte as an unknown kind.
RecordKind record_kind_of(const v1::SettleItem& item) {
  return item.kind() > UINT8_MAX ? RecordKind() : RecordKind(item.kind());
}

SettleVerdict verdict_of(const Ledger& ledger, const v1::SettleItem& item) {
  return ledger.settle(TaskId(item.task()), Token(item.token()), record_kind_of(item),
                       ShardId(item.shard()), Lsn(item.lsn()));
}

void answer_settle(const Ledger& ledger, const v1::Settle& query, v1::ChannelAnswer& answer) {
  if (query.item_size() > static_cast<int>(kQueryItemsMax)) {
    return set_status(invalid_query("settle: too many records"), &answer);
  }
  v1::SettleAnswer* verdicts = answer.mutable_settle();
  for (const v1::SettleItem& item : query.item()) {
    verdicts->add_verdict(static_cast<v1::SettleVerdict>(verdict_of(ledger, item)));
  }
}

void answer_live(const Ledger& ledger, const AnsweredBatches& answered, const v1::Live& query,
                 v1::ChannelAnswer& answer) {
  if (query.from() == 0 || query.to() < query.from() || query.to() > kOffsetMax + 1 ||
      query.result_size() > static_cast<int>(kQueryItemsMax)) {
    return set_status(invalid_query("live: no such range"), &answer);
  }
  v1::LiveAnswer* found = answer.mutable_live();
  const ShardId shard(query.shard());
  const LiveOffsets live = ledger.live(shard, Offset(query.from()), Offset(query.to()));
  encode_view(live, found);
  found->set_unfinished_bytes(live.unfinished_bytes);
  found->set_finished_bytes(live.finished_bytes);
  std::uint64_t bytes = live.unfinished_bytes + live.finished_bytes;
  // A record to which the ledger does not point is garbage once its claim has ended, or once its operation
  // was answered. Without the second rule, a running task would keep every checkpoint that it has saved.
  for (const v1::SettleItem& item : query.result()) {
    const SettleVerdict verdict = verdict_of(ledger, item);
    const bool is_open =
        verdict == SettleVerdict::kOpen && !answered.has(ShardId(item.shard()), Lsn(item.lsn()));
    found->add_result_live(is_open || verdict == SettleVerdict::kKeep);
    if (is_open) found->set_open_records(found->open_records() + 1);
    if (verdict == SettleVerdict::kKeep)
      bytes +=
          ledger.record_bytes(TaskId(item.task()), record_kind_of(item), shard, Lsn(item.lsn()));
  }
  found->set_live_bytes(bytes);
}

void answer_queue_rules(const Ledger& ledger, const v1::QueueRules& query,
                        v1::ChannelAnswer& answer) {
  const RulePage page = ledger.list_rules(query.cursor(), kListRowsMax);
  v1::QueueRulesAnswer* found = answer.mutable_queue_rules();
  for (const QueueRule& rule : page.rules) to_wire(rule, found->add_rule());
  found->set_next(page.next);
}

void answer_catalog_read(const Ledger& ledger, const v1::CatalogRead& query,
                         v1::CatalogPage& found) {
  constexpr std::size_t kCatalogPageBytes = std::size_t{1} << 20;
  const CatalogPage page = ledger.list_catalog(query.cursor(), kCatalogPageBytes);
  for (const CatalogItem& item : page.items) baton::to_wire(item, found.add_item());
  found.set_next(page.next);
  found.set_version(ledger.catalog_version());
}

void answer_positions(const Ledger& ledger, const v1::Positions& query, v1::ChannelAnswer& answer) {
  if (query.item_size() != query.queue_size() ||
      query.item_size() > static_cast<int>(kCatalogWriteItemsMax))
    return set_status(invalid_query("positions: up to 64 items, and a queue for each"), &answer);
  v1::PositionsAnswer& found = *answer.mutable_positions();
  for (int i = 0; i < query.item_size(); ++i) {
    const PositionView view = ledger.position_of(query.item(i), query.queue(i));
    v1::ItemPosition& item = *found.add_item();
    item.set_version(view.version);
    item.set_position(view.position);
    item.set_lost(view.lost);
    item.set_unfinished(view.unfinished);
    item.set_blocked(view.blocked);
  }
}

void answer_replacements(const Ledger& ledger, const v1::Replacements& query,
                         v1::ChannelAnswer& answer) {
  if (query.task_size() > static_cast<int>(kBatchItemsMax))
    return set_status(invalid_query("replacements: up to 1,024 tasks"), &answer);
  v1::ReplacementsAnswer& found = *answer.mutable_replacements();
  for (int i = 0; i < query.task_size(); ++i) {
    const auto options = from_wire<TaskOptions>(query.task(i));
    const TaskId replaced = ledger.find_replaceable(query.queue(), options);
    if (!replaced) continue;
    v1::Replacement& replacement = *found.add_replacement();
    replacement.set_item(static_cast<std::uint32_t>(i));
    replacement.set_freed_bytes(ledger.find(replaced).value().payload_bytes);
  }
}

void answer_keys_known(const Ledger& ledger, const v1::KeysKnown& query,
                       v1::ChannelAnswer& answer) {
  if (query.key_hash_size() > static_cast<int>(kBatchItemsMax))
    return set_status(invalid_query("keys_known: up to 1,024 keys"), &answer);
  v1::KeysKnownAnswer& found = *answer.mutable_keys_known();
  for (int i = 0; i < query.key_hash_size(); ++i) {
    if (ledger.find_key(query.queue(), from_wire(query.key_hash(i))))
      found.add_item(static_cast<std::uint32_t>(i));
  }
}

}  // namespace

void AnsweredBatches::on_beat(const v1::ChannelBeat& beat) {
  Told& told = shards_[ShardId(beat.shard())];
  told.through = Lsn(beat.answered_lsn());
  told.except.assign(beat.unanswered().begin(), beat.unanswered().end());
}

bool AnsweredBatches::has(ShardId shard, Lsn lsn) const {
  const auto told = shards_.find(shard);
  return told != shards_.end() && lsn <= told->second.through &&
         !std::ranges::binary_search(told->second.except, lsn.value());
}

v1::ChannelAnswer answer_manager_query(const Ledger& ledger, const AnsweredBatches& answered,
                                       Incarnation asker, const v1::ChannelQuery& query) {
  v1::ChannelAnswer answer;
  answer.set_index(ledger.index().value());
  switch (query.what_case()) {
    case v1::ChannelQuery::kResync:
      answer_resync(ledger, asker, query.resync(), answer);
      break;
    case v1::ChannelQuery::kSettle:
      answer_settle(ledger, query.settle(), answer);
      break;
    case v1::ChannelQuery::kLive:
      answer_live(ledger, answered, query.live(), answer);
      break;
    case v1::ChannelQuery::kMembers:
      encode_members(ledger, answer.mutable_members());
      break;
    case v1::ChannelQuery::kQueueRules:
      answer_queue_rules(ledger, query.queue_rules(), answer);
      break;
    case v1::ChannelQuery::kCatalogRead:
      answer_catalog_read(ledger, query.catalog_read(), *answer.mutable_catalog());
      break;
    case v1::ChannelQuery::kPositions:
      answer_positions(ledger, query.positions(), answer);
      break;
    case v1::ChannelQuery::kReplacements:
      answer_replacements(ledger, query.replacements(), answer);
      break;
    case v1::ChannelQuery::kKeysKnown:
      answer_keys_known(ledger, query.keys_known(), answer);
      break;
    case v1::ChannelQuery::kCatalogWrite:
    case v1::ChannelQuery::kDueRuns:
    case v1::ChannelQuery::kFreed:
    case v1::ChannelQuery::kQuery:
    case v1::ChannelQuery::WHAT_NOT_SET:
      set_status(invalid_query("this center does not know this query"), &answer);
      break;
  }
  return answer;
}

}  // namespace baton::center
