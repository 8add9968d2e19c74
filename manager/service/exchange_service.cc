#include "manager/service/exchange_service.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "proto/exchanges.pb.h"

#include "common/access/gate.h"
#include "common/base/limits.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Millis kCountTimeoutDefault = std::chrono::seconds(5);
constexpr Millis kCountTimeoutMax = std::chrono::seconds(60);

// One page of the list. What exists, and which bindings are void, is decided as in the door's
// Topology.
class ExchangeListing {
 public:
  ExchangeListing(const CatalogCopy& catalog, const Caller& caller, v1::ExchangePage& page,
                  v1::Positions& counted)
      : catalog_(catalog), caller_(caller), page_(page), counted_(counted) {}

  Status fill(const v1::ExchangeList& request) {
    const std::string& name = request.name();
    if (name.empty()) {
      // The built-in exchanges have no item, and so appear only through their bindings.
      if (add_items("binding/", request.cursor())) add_items("exchange/", request.cursor());
      return {};
    }
    BATON_RETURN_IF_ERROR(validate_exchange_name(name));
    const auto found = exchange(name);
    if (!found || !caller_.sees(name))
      return {ErrorCode::kNotFound, "there is no exchange '" + name + "'"};
    row_of(name, *found);
    add_items("binding/" + name + " ", request.cursor());
    return {};
  }

 private:
  template <class Stored>
  [[nodiscard]] std::optional<Stored> parsed(const std::string& item) const {
    const std::string* value = catalog_.value(item);
    Stored stored;
    if (value == nullptr || !stored.ParseFromString(*value)) return std::nullopt;
    return stored;
  }

  [[nodiscard]] std::optional<v1::StoredExchange> exchange(const std::string& name) const {
    if (auto declared = parsed<v1::StoredExchange>("exchange/" + name)) return declared;
    const std::string in_vhost = name.substr(name.rfind('/') + 1);
    for (const std::string type : {"direct", "fanout", "topic", "headers", "match"}) {
      if (in_vhost != "amq." + type) continue;
      v1::StoredExchange built_in;
      built_in.set_type(type == "match" ? "headers" : type);
      built_in.set_durable(true);
      return built_in;
    }
    return std::nullopt;
  }

  // Returns false if the page is full before the items with this prefix end.
  bool add_items(const std::string& prefix, const std::string& cursor) {
    const CatalogEntries& entries = catalog_.entries();
    for (auto at = entries.lower_bound(std::max(prefix, cursor));
         at != entries.end() && at->first.starts_with(prefix); ++at) {
      const std::string& item = at->first;
      const std::string_view rest = std::string_view(item).substr(item.find('/') + 1);
      const std::string_view seen = rest.substr(0, rest.find(' '));
      if (!caller_.sees(seen)) continue;
      if (++items_ > kCatalogWriteItemsMax) {
        page_.set_next(item);
        return false;
      }
      const std::string name(seen);
      const auto source = exchange(name);
      if (!source) continue;
      if (item.starts_with("binding/")) {
        add_binding(item, name, *source);
      } else {
        row_of(name, *source);
      }
    }
    return true;
  }

  void add_binding(const std::string& item, const std::string& name,
                   const v1::StoredExchange& source) {
    const auto stored = parsed<v1::StoredBinding>(item);
    if (!stored || stored->source_id() != source.id() || !caller_.sees(stored->destination()))
      return;
    v1::BindingInfo info;
    if (stored->to_exchange()) {
      const auto to = exchange(stored->destination());
      if (!to || to->id() != stored->destination_id()) return;
    } else {
      const auto to = parsed<v1::StoredQueue>("queue/" + stored->destination());
      if (!to || to->deleted() || to->id() != stored->destination_id()) return;
      if (to->slot() != 0) info.set_pool_queue("amq+adhoc." + std::to_string(to->slot()));
    }
    info.set_destination(stored->destination());
    info.set_to_exchange(stored->to_exchange());
    info.set_key(stored->key());
    info.set_arguments(stored->arguments());
    *row_of(name, source).add_binding() = std::move(info);
    counted_.add_item(item);
    counted_.add_queue();
  }

  v1::ExchangeInfo& row_of(const std::string& name, const v1::StoredExchange& stored) {
    const int last = page_.exchange_size() - 1;
    if (last >= 0 && page_.exchange(last).name() == name) return *page_.mutable_exchange(last);
    v1::ExchangeInfo& row = *page_.add_exchange();
    row.set_name(name);
    row.set_type(stored.type());
    row.set_durable(stored.durable());
    row.set_auto_delete(stored.auto_delete());
    row.set_internal(stored.internal());
    if (caller_.sees(stored.vhost() + stored.alternate())) row.set_alternate(stored.alternate());
    return row;
  }

  const CatalogCopy& catalog_;
  const Caller& caller_;
  v1::ExchangePage& page_;
  v1::Positions& counted_;  // The items of the page's bindings, in their order.
  std::size_t items_ = 0;
};

void put_message_counts(const v1::PositionsAnswer& counts, v1::ExchangePage& page) {
  int at = 0;
  for (v1::ExchangeInfo& row : *page.mutable_exchange()) {
    for (v1::BindingInfo& binding : *row.mutable_binding()) {
      if (at < counts.item_size()) binding.set_messages(counts.item(at++).lost());
    }
  }
}

}  // namespace

Status ExchangeService::on_query(const v1::Query& query, Reply<v1::Answer> reply) {
  if (const Status status = list(query, reply); !status.ok()) reply.fail(status);
  return {};
}

Status ExchangeService::list(const v1::Query& query, Reply<v1::Answer> reply) {
  if (!catalog_.follows()) return {ErrorCode::kUnavailable, "the center cannot be reached"};
  if (counting_ >= kCountingMax)
    return {ErrorCode::kRetryLater, "too many lists of exchanges are being read at once"};
  const auto answer = std::make_shared<v1::Answer>();
  v1::ChannelQuery counted;
  ExchangeListing listing(catalog_, context_.caller_of(reply.connection()),
                          *answer->mutable_exchanges(), *counted.mutable_positions());
  BATON_RETURN_IF_ERROR(listing.fill(query.exchange_list()));
  if (counted.positions().item().empty()) {
    reply(*answer);
    return {};
  }
  const Millis timeout = query.timeout_ms() == 0
                             ? kCountTimeoutDefault
                             : std::min(Millis(query.timeout_ms()), kCountTimeoutMax);
  ++counting_;
  link_.query(counted, timeout,
              [this, answer, reply](const Status& status, const v1::ChannelAnswer& told) {
                --counting_;
                const Status outcome = status.ok() ? status_from_wire(told) : status;
                if (!outcome.ok()) return reply.fail(outcome);
                put_message_counts(told.positions(), *answer->mutable_exchanges());
                reply(*answer);
              });
  return {};
}

}  // namespace baton::manager
