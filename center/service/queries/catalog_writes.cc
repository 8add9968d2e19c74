#include "center/service/queries/catalog_writes.h"

#include <algorithm>

#include "center/storage/command_codec.h"
#include "common/base/wire/wire_uuid.h"
#include "common/compat/needs.h"

namespace baton::center {

void CatalogWrites::start() {
  started_at_ = loop_.now();
  const std::vector<Incarnation> online = host_.ledger().online();
  returning_ = {online.begin(), online.end()};
}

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
  const bool declares =
      request.write().has_set_queue() ||
      std::ranges::any_of(request.write().item(), [](const v1::CatalogItem& item) {
        return item.has_value() &&
               (item.name().starts_with("binding/") || item.name().starts_with("exchange/") ||
                (item.name().starts_with("queue/") && item.version() == 0));
      });
  proposer_.push_own(command.value(), [this, reply, declares, bytes = reserved.value()](
                                          Lsn, const Outcome* outcome) {
    room_.release_catalog(bytes);
    if (const Status status = status_of_own(outcome); !status.ok()) return reply.refuse(status);
    await_spread(reply, declares);
  });
}

void CatalogWrites::await_spread(QueryReply reply, bool declares) {
  const MonoTime now = loop_.now();
  if (now >= started_at_ + kSpreadMaxAfterStart) returning_.clear();
  Spreading write{host_.ledger().catalog_version(), now + kSpreadMax, reply};
  if (declares && !returning_.empty()) {
    write.until = now + kSpreadMaxAfterStart;
    write.returning = returning_;
  }
  loop_.call_at(write.until, gate_.on_loop([this] { answer_spread(); }));
  spreading_.push_back(std::move(write));
}

void CatalogWrites::on_beat(Incarnation manager, CatalogVersion copied) {
  if (copied >= host_.ledger().catalog_version() && host_.ledger().is_online(manager))
    returning_.erase(manager);
  if (spreading_.empty()) return;
  copied_[manager] = copied;
  answer_spread();
}

void CatalogWrites::answer_spread() {
  const std::vector<Incarnation> online = host_.ledger().online();
  // A manager that has restarted meanwhile is among those that are online, under another number.
  const auto is_replaced = [this](Incarnation manager) {
    return std::ranges::count(host_.ledger().managers(), manager, &ManagerView::incarnation) == 0;
  };
  std::erase_if(returning_, is_replaced);
  for (auto write = spreading_.begin(); write != spreading_.end();) {
    std::erase_if(write->returning, is_replaced);
    const auto has_it = [&](Incarnation manager) { return copied_[manager] >= write->version; };
    if (loop_.now() >= write->until ||
        (std::ranges::all_of(online, has_it) && std::ranges::all_of(write->returning, has_it))) {
      write->reply(client_answer_at(host_.ledger().index()));
      write = spreading_.erase(write);
    } else if (write->returning.empty()) {
      return;  // The later ones wait for at least as much.
    } else {
      ++write;
    }
  }
  if (spreading_.empty()) copied_.clear();
}

}  // namespace baton::center
