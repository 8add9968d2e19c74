#include "manager/service/peers/log_fetch.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "common/base/wire/wire_log.h"
#include "manager/core/log_text.h"

namespace baton::manager {
namespace {

struct LogFetch {
  LogPage plan;
  std::vector<std::string> chunks;  // One for each piece.
  std::size_t open = 1;             // The fetches under way, plus one until all have begun.
  v1::Answer answer;
  std::function<void(const v1::Answer&, std::string_view)> done;

  void count_down() {
    if (--open > 0) return;
    const LogPage page = with_log_text(plan, chunks);
    baton::to_wire(page, answer.mutable_log());
    std::string text;
    for (const LogPiece& piece : page.pieces) text += piece.text;
    done(answer, text);
  }
};

}  // namespace

void fetch_log(RecordSource& records, const Members& members, TaskId task,
               const v1::ChannelAnswer& located,
               std::function<void(const v1::Answer&, std::string_view)> done) {
  const v1::LogPlaces& log = located.log();
  const auto fetch = std::make_shared<LogFetch>();
  fetch->plan = log_page_from_wire(log.page(), {});
  fetch->chunks.resize(fetch->plan.pieces.size());
  fetch->answer.set_index(located.index());
  fetch->done = std::move(done);
  for (std::size_t i = 0; i < fetch->chunks.size() && std::cmp_less(i, log.place_size()); ++i) {
    LogPiece& piece = fetch->plan.pieces[i];
    if (piece.kind != LogPiece::Kind::kStored) continue;
    const v1::ResultPlace& place = log.place(static_cast<int>(i));
    const ShardId shard(place.shard());
    if (const Members::Place* owner = members.find(shard)) piece.manager = owner->name;
    ++fetch->open;
    records.fetch_result(shard, {task, piece.at.token, RecordKind::kOutput, Lsn(place.lsn())},
                         [fetch, i](Result<ResultContent> found) {
                           if (found.ok()) fetch->chunks[i] = std::move(found.value().bytes);
                           fetch->count_down();
                         });
  }
  fetch->count_down();
}

}  // namespace baton::manager
