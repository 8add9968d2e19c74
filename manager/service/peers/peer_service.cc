#include "manager/service/peers/peer_service.h"

#include <algorithm>
#include <utility>

#include "common/base/generations.h"
#include "common/base/limits.h"
#include "common/net/frame.h"
#include "manager/core/surplus_pacer.h"
#include "manager/service/peers/fetched_frame.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr std::size_t kShardsTrackedMax = 4096;  // Further shards are ignored.

// Also stands for results that were not read, because asking the peer to retry is always safe.
Status not_here() { return Status(ErrorCode::kRetryLater, "this manager does not keep the shard"); }

}  // namespace

Status PeerService::on_fetch(const v1::PeerFetch& request, Reply<v1::PeerFetched> reply) {
  BATON_RETURN_IF_ERROR(
      check_items("task and result", request.task_size() + request.result_size(), kBatchItemsMax));
  auto fetch = std::make_shared<Fetch>();
  fetch->reply = reply;
  fetch->tasks.assign(static_cast<std::size_t>(request.task_size()), StoredTask());
  for (int i = 0; i < request.result_size(); ++i) fetch->results.emplace_back(not_here());
  // Count this call too, so that a read that completes at once cannot finish the fetch early.
  fetch->open = 1;
  read_tasks(fetch, request);
  read_results(fetch, request);
  finish(fetch);
  return {};
}

// A directory that was restored from before one of this manager's shards never gets that shard.
Status PeerService::why_absent(ShardId shard) const {
  const Members::Place* place = members_.find(shard);
  const LogStore* active = logs_.active();
  const bool own = place != nullptr && place->name == logs_.identity().name;
  if (!own || members_.place_of(shard).copy_size() > 0 || active == nullptr ||
      active->shard() < shard)
    return not_here();
  return {ErrorCode::kNotFound, "this manager has lost the whole shard"};
}

void PeerService::read_tasks(const std::shared_ptr<Fetch>& fetch, const v1::PeerFetch& request) {
  struct Read {
    std::vector<Offset> offsets;
    std::vector<std::size_t> items;
  };
  std::map<ShardId, Read> reads;
  for (int i = 0; i < request.task_size(); ++i) {
    const TaskId task(request.task(i));
    Read& read = reads[task.shard()];
    if (i == 0) {  // Usually all tasks are of one shard.
      read.offsets.reserve(fetch->tasks.size());
      read.items.reserve(fetch->tasks.size());
    }
    read.offsets.push_back(task.offset());
    read.items.push_back(static_cast<std::size_t>(i));
  }
  for (auto& [shard, read] : reads) {
    LogStore* log = is_topic_shard(shard) ? nullptr : logs_.stored(shard);  // Events are no tasks.
    if (log == nullptr) {
      for (const std::size_t item : read.items) fetch->tasks[item] = why_absent(shard);
      continue;
    }
    ++fetch->open;
    log->read_tasks(
        std::move(read.offsets), (frame_bytes_max_ - kFrameMetadataBytesMax) / reads.size(),
        context_.guarded([this, fetch, items = std::move(read.items)](LogStore::Tasks tasks) {
          for (std::size_t i = 0; i < items.size(); ++i)
            fetch->tasks[items[i]] = std::move(tasks[i]);
          finish(fetch);
        }));
  }
}

void PeerService::read_results(const std::shared_ptr<Fetch>& fetch, const v1::PeerFetch& request) {
  const auto results_max =
      static_cast<int>((frame_bytes_max_ - kFrameMetadataBytesMax) / kResultBytesMax + 1);
  for (int i = 0; i < std::min(request.result_size(), results_max); ++i) {
    const v1::FetchResult& wanted = request.result(i);
    const auto item = static_cast<std::size_t>(i);
    LogStore* log = logs_.stored(ShardId(wanted.shard()));
    if (log == nullptr) {
      fetch->results[item] = why_absent(ShardId(wanted.shard()));
      continue;
    }
    ++fetch->open;
    log->read_record(
        {TaskId(wanted.task()), Token(wanted.token()), from_wire(wanted.kind()), Lsn(wanted.lsn())},
        context_.guarded([this, fetch, item](Result<ResultContent> found) {
          fetch->results[item] = std::move(found);
          finish(fetch);
        }));
  }
}

void PeerService::finish(const std::shared_ptr<Fetch>& fetch) {
  if (--fetch->open == 0) answer(*fetch);
}

void PeerService::answer(const Fetch& fetch) {
  if (!fetch.reply.is_open()) return;
  const std::size_t room = frame_bytes_max_ - kFrameMetadataBytesMax;
  FetchedWriter frame(room, fetch.reply.takes_runs());
  frame.add(fetch.tasks);
  for (const Result<ResultContent>& result : fetch.results) frame.add(result);
  context_.metrics.payloads_served += frame.records();
  context_.metrics.weight_handed_out += task_weight(frame.records(), room - frame.room());
  frame.send(fetch.reply);
}

PeerService::Told PeerService::told_by(const std::string& name) const {
  const auto found = std::find_if(told_.rbegin(), told_.rend(),
                                  [&name](const auto& told) { return told.second.name == name; });
  return found == told_.rend() ? Told() : found->second;
}

bool PeerService::is_full(const std::string& name) const { return told_by(name).full; }

bool PeerService::is_low(const std::string& name) const { return told_by(name).low; }

void PeerService::on_beat(const v1::PeerBeat& beat, ConnectionId connection,
                          const std::string& peer_name) {
  Told& told = told_[connection];
  told = {peer_name,
          beat.full(),
          beat.low(),
          beat.needs_shard(),
          told.may_lead_since.value_or(context_.loop.now()),
          beat.disk_use()};
  if (!beat.may_lead()) told.may_lead_since.reset();
  for (const v1::CollectedStretch& stretch : beat.collected()) {
    PayloadLog* log = logs_.stored(ShardId(stretch.shard()));
    if (log != nullptr && log->is_copy()) log->collect_soon(Lsn(stretch.first()));
  }
  for (const v1::ShardEnd& end : beat.end()) {
    const ShardId shard(end.shard());
    if (!ends_.contains(shard) && ends_.size() >= kShardsTrackedMax) continue;
    Offset& known = ends_[shard];
    known = std::max(known, Offset(end.durable_end()));
  }
}

}  // namespace baton::manager
