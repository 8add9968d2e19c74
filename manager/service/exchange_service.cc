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
#include "common/base/usual_errors.h"
#include "manager/service/wire.h"

namespace baton::manager {
namespace {

constexpr Millis kCountTimeoutDefault = std::chrono::seconds(5);
constexpr Millis kCountTimeoutMax = std::chrono::seconds(60);

Millis timeout_of_exchange_query(const v1::Query& query) {
  return query.timeout_ms() == 0 ? kCountTimeoutDefault
                                 : std::min(Millis(query.timeout_ms()), kCountTimeoutMax);
}

template <class Stored>
std::optional<Stored> parsed_item(const CatalogCopy& catalog, const std::string& item) {
  const std::string* value = catalog.value(item);
  Stored stored;
  if (value == nullptr || !stored.ParseFromString(*value)) return std::nullopt;
  return stored;
}

std::optional<v1::StoredExchange> find_exchange(const CatalogCopy& catalog,
                                                const std::string& name) {
  if (auto declared = parsed_item<v1::StoredExchange>(catalog, "exchange/" + name)) return declared;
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
    const auto found = find_exchange(catalog_, name);
    if (!found || !caller_.sees(name))
      return {ErrorCode::kNotFound, "there is no exchange '" + name + "'"};
    row_of(name, *found);
    add_items("binding/" + name + " ", request.cursor());
    return {};
  }

 private:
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
      const auto source = find_exchange(catalog_, name);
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
    const auto stored = parsed_item<v1::StoredBinding>(catalog_, item);
    if (!stored || stored->source_id() != source.id() || !caller_.sees(stored->destination()))
      return;
    v1::BindingInfo info;
    if (stored->to_exchange()) {
      const auto to = find_exchange(catalog_, stored->destination());
      if (!to || to->id() != stored->destination_id()) return;
    } else {
      const auto to = parsed_item<v1::StoredQueue>(catalog_, "queue/" + stored->destination());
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

// Adds the next deletions to `write`. Bindings to a removed exchange become void, and a door sweeps them.
Result<v1::ExchangeChanged> plan_exchange_change(const CatalogCopy& catalog, const Caller& caller,
                                                 const v1::ExchangeChange& change,
                                                 v1::WriteCatalog& write) {
  BATON_RETURN_IF_ERROR(validate_exchange_name(change.name()));
  const auto exchange = find_exchange(catalog, change.name());
  if (!exchange)
    return Status(ErrorCode::kNotFound, "there is no exchange '" + change.name() + "'");
  const CatalogEntries& entries = catalog.entries();
  const auto own = entries.find("exchange/" + change.name());
  if (change.remove() && own == entries.end())
    return Status(
        ErrorCode::kInvalidArgument,
        "a built-in exchange cannot be removed, but `baton exchange unbind` removes its bindings");
  const auto erase = [&write](CatalogEntries::const_iterator entry) {
    v1::CatalogItem& item = *write.add_item();
    item.set_name(entry->first);
    item.set_version(entry->second.version);
  };
  const std::string prefix = "binding/" + change.name() + " ";
  auto at = entries.lower_bound(std::max(prefix, change.cursor()));
  bool keeps_a_binding = at != entries.lower_bound(prefix);
  v1::ExchangeChanged changed;
  for (; at != entries.end() && at->first.starts_with(prefix); ++at) {
    if (changed.bindings() + 1 == kCatalogWriteItemsMax) {
      changed.set_next(at->first);
      return changed;
    }
    const auto binding =
        parsed_item<v1::StoredBinding>(catalog, at->first).value_or(v1::StoredBinding());
    const bool matches =
        (caller.rights->on(binding.destination()) & right::kOperate) != 0 &&
        (change.destination().empty() || change.destination() == binding.destination()) &&
        (!change.has_key() || change.key() == binding.key());
    keeps_a_binding |= !matches;
    if (!matches && !change.remove()) continue;
    erase(at);
    changed.set_bindings(changed.bindings() + 1);
  }
  if (change.remove() || (exchange->auto_delete() && changed.bindings() > 0 && !keeps_a_binding))
    erase(own);
  return changed;
}

}  // namespace

Status ExchangeService::on_query(const v1::Query& query, Reply<v1::Answer> reply) {
  Status status;
  if (!catalog_.follows()) {
    status = center_unreachable();
  } else if (counting_ >= kCountingMax) {
    status = {ErrorCode::kRetryLater, "too many requests about exchanges wait for the center"};
  } else if (query.has_exchange_import()) {
    status = import_definitions(query.exchange_import(), reply);
  } else {
    status = query.has_exchange_list() ? list(query, reply) : change(query, reply);
  }
  if (!status.ok()) reply.fail(status);
  return {};
}

Status ExchangeService::import_definitions(const v1::ExchangeImport& request,
                                           Reply<v1::Answer> reply) {
  BATON_RETURN_IF_ERROR(check_level(link_.level(), needs::kExchangeImport));
  if (std::cmp_greater(request.definition_size(), kImportDefinitionsMax))
    return {ErrorCode::kInvalidArgument, "a request may have 256 definitions"};
  if (!catalog_.on_import)
    return {ErrorCode::kUnavailable, "the AMQP door of this manager is not open"};
  ++counting_;
  catalog_.on_import(request, [this, reply, dry_run = request.dry_run(),
                               by = context_.caller_of(reply.connection()).user](
                                  const Result<std::uint32_t>& changed) {
    --counting_;
    if (!changed.ok()) return reply.fail(changed.status());
    if (!dry_run && changed.value() > 0)
      context_.logger.info("definitions imported", {kv("changed", changed.value()), kv("by", by)});
    v1::Answer answer;
    answer.mutable_exchange_imported()->set_changed(changed.value());
    reply(answer);
  });
  return {};
}

Status ExchangeService::change(const v1::Query& query, Reply<v1::Answer> reply) {
  v1::ChannelQuery request;
  v1::CatalogWrite& write = *request.mutable_catalog_write();
  *write.mutable_stamp() = query.stamp();
  v1::Answer answer;
  BATON_ASSIGN_OR_RETURN(*answer.mutable_exchange_changed(),
                         plan_exchange_change(catalog_, context_.caller_of(reply.connection()),
                                              query.exchange_change(), *write.mutable_write()));
  if (write.write().item().empty()) {
    reply(answer);
    return {};
  }
  ++counting_;
  const auto on_written = [this, answer, reply, asked = query.exchange_change(),
                           by = context_.caller_of(reply.connection()).user](
                              const Status& status, const v1::ChannelAnswer& told) {
    --counting_;
    if (status.ok() && told.answer().revision() != 0) return reply(told.answer());
    const Status outcome = status.ok() ? status_from_wire(told) : status;
    if (outcome.code() == ErrorCode::kConflict)
      return reply.fail(outcome.with_code(ErrorCode::kRetryLater));
    if (!outcome.ok()) return reply.fail(outcome);
    const bool is_gone = asked.remove() && answer.exchange_changed().next().empty();
    context_.logger.info(is_gone ? "exchange removed" : "bindings removed",
                         {kv("exchange", asked.name()),
                          kv("bindings", answer.exchange_changed().bindings()), kv("by", by)});
    reply(answer);
  };
  link_.query(request, timeout_of_exchange_query(query), on_written);
  return {};
}

Status ExchangeService::list(const v1::Query& query, Reply<v1::Answer> reply) {
  const auto answer = std::make_shared<v1::Answer>();
  v1::ChannelQuery counted;
  ExchangeListing listing(catalog_, context_.caller_of(reply.connection()),
                          *answer->mutable_exchanges(), *counted.mutable_positions());
  BATON_RETURN_IF_ERROR(listing.fill(query.exchange_list()));
  if (counted.positions().item().empty()) {
    reply(*answer);
    return {};
  }
  ++counting_;
  link_.query(counted, timeout_of_exchange_query(query),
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
