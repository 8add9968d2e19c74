#include "center/service/queries/catalog_writes.h"

#include <algorithm>

#include "center/storage/command_codec.h"
#include "common/base/wire/wire_uuid.h"
#include "common/compat/needs.h"

namespace baton::center {

void CatalogWrites::write(const v1::CatalogWrite& request, QueryReply reply) {
  if (const Status possible = check_level(host_.level(), needs::kCatalog); !possible.ok())
    return reply.refuse(possible);
  v1::Command wire;
  *wire.mutable_write_catalog() = request.write();
  if (request.founds_topic()) {
    const StoreId founder = shards_.founder_of_topic();
    if (!founder) return reply.refuse({ErrorCode::kUnavailable, "no manager can take a topic now"});
    to_wire(founder, wire.mutable_write_catalog()->mutable_founder());
  }
  const Result<Command> command = decode_command(wire);
  if (!command.ok()) return reply.refuse(command.status());
  if (const Status room = room_.check_queue(wire); !room.ok()) return reply.refuse(room);
  Subjects subjects;
  for (const v1::CatalogItem& item : request.write().item())
    subjects.push_back(subject_named("catalog", item.name()));
  if (request.write().has_purge())
    subjects.push_back(subject_named("queue", request.write().purge().queue()));
  if (const Status admitted = order_.admit(request.stamp(), subjects); !admitted.ok())
    return reply.refuse_overtaken(admitted, host_.ledger().index(), order_.revision());
  const Result<std::size_t> reserved = room_.reserve_catalog(request.write());
  if (!reserved.ok()) return reply.refuse(reserved.status());
  proposer_.push_own(
      command.value(), [this, reply, bytes = reserved.value()](Lsn, const Outcome* outcome) {
        room_.release_catalog(bytes);
        if (const Status status = status_of_own(outcome); !status.ok()) return reply.refuse(status);
        spreading_.push_back({host_.ledger().catalog_version(), loop_.now() + kSpreadMax, reply});
        loop_.call_after(kSpreadMax, gate_.on_loop([this] { answer_spread(); }));
      });
}

void CatalogWrites::on_beat(Incarnation manager, CatalogVersion copied) {
  if (spreading_.empty()) return;
  copied_[manager] = copied;
  answer_spread();
}

void CatalogWrites::answer_spread() {
  const std::vector<Incarnation> online = host_.ledger().online();
  while (!spreading_.empty()) {
    const Spreading& oldest = spreading_.front();
    const auto has_it = [&](Incarnation manager) { return copied_[manager] >= oldest.version; };
    if (loop_.now() < oldest.until && !std::ranges::all_of(online, has_it)) return;
    oldest.reply(client_answer_at(host_.ledger().index()));
    spreading_.pop_front();
  }
  copied_.clear();
}

}  // namespace baton::center
