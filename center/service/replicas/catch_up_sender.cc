#include "center/service/replicas/catch_up_sender.h"

#include <utility>
#include <vector>

namespace baton::center {
namespace {

// So that an offer fits into a frame. The receiver's archive begins later if there are more.
constexpr std::size_t kSegmentsOfferedMax = 20'000;

std::string name_in(const std::string& path) { return path.substr(path.rfind('/') + 1); }

}  // namespace

void CatchUpSender::on_request(const v1::CatchUp& request, LedgerHost& host,
                               Reply<v1::CatchUpPart> reply) {
  serve(reply.connection(), request, host,
        [reply](const Result<v1::CatchUpPart>& head, std::string_view bytes) {
          head.ok() ? reply(head.value(), {&bytes, 1}) : reply.fail(head.status());
        });
}

void CatchUpSender::serve(ConnectionId id, const v1::CatchUp& request, LedgerHost& host,
                          const Done& done) {
  std::shared_ptr<Transfer>& transfer = transfers_[id];
  if (!transfer) transfer = std::make_shared<Transfer>();
  if (transfer->busy)
    return done(Status(ErrorCode::kRetryLater, "the last request is not answered yet"), {});
  const bool wants_offer = request.file().empty();
  const Lsn snapshot = log_.snapshots().place().index;
  if (wants_offer ? !log_.group().store().term_of(snapshot) || !snapshot
                  : !transfer->names.contains(request.file()))
    return done(Status(ErrorCode::kNotFound, "this center does not offer that"), {});
  if (wants_offer) list(*transfer, host);

  transfer->busy = true;
  const auto outcome = std::make_shared<Status>();
  const auto job = [this, transfer, request,
                    path = log_.snapshots().path_of(snapshot)]() -> Status {
    if (!request.file().empty()) return read(*transfer, request);
    BATON_ASSIGN_OR_RETURN(transfer->snapshot, env_.open_block_file(path, BlockMode::kRead));
    BATON_ASSIGN_OR_RETURN(const std::uint64_t bytes, transfer->snapshot->size());
    transfer->offer.mutable_file(0)->set_bytes(bytes);
    return {};
  };
  worker_.run(gate_.job([job, outcome] { *outcome = job(); }),
              gate_.on_loop([transfer, outcome, done, wants_offer] {
                transfer->busy = false;
                const std::string part = std::exchange(transfer->part, {});
                if (!outcome->ok() && wants_offer) transfer->names.clear();
                if (!outcome->ok())
                  return done(Status(outcome->code(), "the sender cannot read its file"), {});
                done(wants_offer ? transfer->offer : v1::CatchUpPart(), part);
              }));
}

void CatchUpSender::list(Transfer& transfer, LedgerHost& host) const {
  const SnapshotPlace& place = log_.snapshots().place();
  const RaftStore& store = log_.group().store();
  v1::CatchUpPart& offer = transfer.offer;
  offer.Clear();
  transfer.names.clear();
  offer.set_index(place.index.value());
  offer.set_term(store.term_of(place.index).value());
  offer.set_chain(place.chain);
  offer.set_configuration(encode_configuration(store.configuration_at(place.index)));
  const auto add = [&](const std::string& path, std::uint64_t bytes, std::string_view hash = {}) {
    v1::CatchUpFile& file = *offer.add_file();
    file.set_name(name_in(path));
    file.set_bytes(bytes);
    file.set_hash(std::string(hash));
    transfer.names.insert(file.name());
  };
  add(log_.snapshots().path_of(place.index), 0);
  const Archive& archive = host.archive();
  const std::deque<SegmentInfo>& segments = archive.finished();
  const std::size_t skipped = segments.size() - std::min(segments.size(), kSegmentsOfferedMax);
  for (auto at = segments.begin() + static_cast<std::ptrdiff_t>(skipped);
       at != segments.end() && at->last <= place.index; ++at) {
    const Lsn before(at->first.value() - 1);
    if (const std::uint64_t bytes = archive.kept_snapshot_bytes(before))
      add(snapshot_path("", before), bytes);
    add(at->path, at->bytes, bytes_of(at->after));
  }
}

Status CatchUpSender::read(Transfer& transfer, const v1::CatchUp& request) const {
  BlockFilePtr opened;
  if (request.file() != transfer.offer.file(0).name()) {
    BATON_ASSIGN_OR_RETURN(
        opened, env_.open_block_file(archive_directory_ + "/" + request.file(), BlockMode::kRead));
  }
  const BlockFile& file = opened ? *opened : *transfer.snapshot;
  BATON_ASSIGN_OR_RETURN(const std::uint64_t size, file.size());
  transfer.part.resize(
      std::min<std::uint64_t>(kPartBytes, size - std::min(size, request.offset())));
  if (transfer.part.empty()) return {};
  BATON_ASSIGN_OR_RETURN(const std::size_t bytes, file.read_at(request.offset(), transfer.part));
  transfer.part.resize(bytes);
  return {};
}

}  // namespace baton::center
