// AdminFacade's calls about exchanges, each of which takes one request for each page of bindings.
#include <algorithm>
#include <map>
#include <memory>
#include <tuple>
#include <utility>

#include "client/admin/admin_facade.h"
#include "client/environment.h"
#include "common/base/limits.h"

namespace baton::client {
namespace {

struct ExchangeReading {
  v1::Query query;
  Duration timeout;
  Admin::Callback<Exchanges> done;
  std::map<std::string, ExchangeInfo> found = {};
};

void join_exchange(const v1::ExchangeInfo& from, ExchangeInfo& into) {
  into.name = from.name();
  into.type = from.type();
  into.durable = from.durable();
  into.auto_delete = from.auto_delete();
  into.internal = from.internal();
  into.alternate = from.alternate();
  for (const v1::BindingInfo& one : from.binding()) {
    into.bindings.push_back({one.destination(), one.to_exchange(), one.key(), one.arguments(),
                             one.pool_queue(), one.messages()});
  }
}

Exchanges take_exchanges(ExchangeReading& reading) {
  Exchanges all;
  all.reserve(reading.found.size());
  for (auto& [name, exchange] : reading.found) {
    std::ranges::sort(exchange.bindings, [](const BindingInfo& a, const BindingInfo& b) {
      return std::tie(a.destination, a.to_exchange, a.key, a.arguments) <
             std::tie(b.destination, b.to_exchange, b.key, b.arguments);
    });
    all.push_back(std::move(exchange));
  }
  return all;
}

// The engine runs no callback after its end.
void ask_for_exchanges(QueryEngine& engine, const std::shared_ptr<ExchangeReading>& reading) {
  engine.ask(reading->query, reading->timeout,
             [&engine, reading](const Status& status, const v1::Answer& answer, std::string_view) {
               if (!status.ok()) return reading->done(status);
               const v1::ExchangePage& page = answer.exchanges();
               for (const v1::ExchangeInfo& row : page.exchange())
                 join_exchange(row, reading->found[row.name()]);
               v1::ExchangeList& request = *reading->query.mutable_exchange_list();
               if (page.next() <= request.cursor()) return reading->done(take_exchanges(*reading));
               request.set_cursor(page.next());
               ask_for_exchanges(engine, reading);
             });
}

void change_exchange(QueryEngine& engine, const v1::Query& query, std::uint64_t removed,
                     Duration timeout, const Admin::Callback<std::uint64_t>& done) {
  const v1::ExchangeChange& change = query.exchange_change();
  Status valid = validate_exchange_name(change.name());
  if (valid.ok() && !change.destination().empty())
    valid = validate_queue_name(change.destination());
  if (!valid.ok()) return done(valid);
  engine.ask(query, timeout,
             [=, &engine](const Status& status, const v1::Answer& answer, std::string_view) {
               if (!status.ok()) return done(status);
               const v1::ExchangeChanged& changed = answer.exchange_changed();
               if (changed.next() <= query.exchange_change().cursor())
                 return done(removed + changed.bindings());
               v1::Query next = query;
               next.mutable_exchange_change()->set_cursor(changed.next());
               change_exchange(engine, next, removed + changed.bindings(), timeout, done);
             });
}

struct Import {
  std::vector<AmqpDefinition> definitions;
  bool dry_run = false;
  Duration timeout;
  Admin::Callback<std::uint64_t> done;
  std::size_t sent = 0;
  std::uint64_t changed = 0;
};

void write_definition(const AmqpDefinition& from, v1::AmqpDefinition& wire) {
  wire.set_kind(static_cast<v1::AmqpKind>(from.kind));
  wire.set_vhost(from.vhost);
  wire.set_name(from.name);
  wire.set_type(from.type);
  wire.set_durable(from.durable);
  wire.set_auto_delete(from.auto_delete);
  wire.set_internal(from.internal);
  wire.set_passive(from.passive);
  wire.set_arguments(from.arguments);
  wire.set_policy(from.policy);
  wire.set_destination(from.destination);
  wire.set_key(from.key);
}

// A request has definitions of one kind, because they are made side by side.
void import_next(QueryEngine& engine, const std::shared_ptr<Import>& job) {
  const std::vector<AmqpDefinition>& all = job->definitions;
  if (job->sent == all.size()) return job->done(job->changed);
  v1::Query query;
  query.mutable_exchange_import()->set_dry_run(job->dry_run);
  const AmqpDefinition::Kind kind = all[job->sent].kind;
  const std::size_t end = std::min(all.size(), job->sent + kImportDefinitionsMax);
  for (std::size_t bytes = 0;
       job->sent < end && all[job->sent].kind == kind && bytes < kFrameMetadataBytesMax / 2;) {
    v1::AmqpDefinition& wire = *query.mutable_exchange_import()->add_definition();
    write_definition(all[job->sent++], wire);
    bytes += wire.ByteSizeLong();
  }
  engine.ask(query, job->timeout,
             [&engine, job](const Status& status, const v1::Answer& answer, std::string_view) {
               if (!status.ok()) return job->done(status);
               job->changed += answer.exchange_imported().changed();
               import_next(engine, job);
             });
}

}  // namespace

void AdminFacade::import_definitions(std::vector<AmqpDefinition> definitions, bool dry_run,
                                     Duration timeout, Callback<std::uint64_t> done) {
  const auto job =
      std::make_shared<Import>(Import{std::move(definitions), dry_run, timeout, std::move(done)});
  home_->post([engine = engine_, job] { import_next(*engine, job); });
}

void AdminFacade::list_exchanges(std::string name, Duration timeout, Callback<Exchanges> done) {
  const Status valid = name.empty() ? Status() : validate_exchange_name(name);
  const auto reading =
      std::make_shared<ExchangeReading>(ExchangeReading{v1::Query(), timeout, std::move(done)});
  reading->query.mutable_exchange_list()->set_name(std::move(name));
  home_->post([engine = engine_, reading, valid] {
    valid.ok() ? ask_for_exchanges(*engine, reading) : reading->done(valid);
  });
}

void AdminFacade::remove_exchange(std::string name, Duration timeout,
                                  Callback<std::uint64_t> done) {
  v1::Query query;
  query.mutable_exchange_change()->set_name(std::move(name));
  query.mutable_exchange_change()->set_remove(true);
  home_->post([engine = engine_, query, timeout, done = std::move(done)] {
    change_exchange(*engine, query, 0, timeout, done);
  });
}

void AdminFacade::unbind(std::string exchange, std::string destination,
                         std::optional<std::string> key, Duration timeout,
                         Callback<std::uint64_t> done) {
  v1::Query query;
  v1::ExchangeChange& change = *query.mutable_exchange_change();
  change.set_name(std::move(exchange));
  change.set_destination(std::move(destination));
  if (key) change.set_key(*std::move(key));
  home_->post([engine = engine_, query, timeout, done = std::move(done)] {
    change_exchange(*engine, query, 0, timeout, done);
  });
}

}  // namespace baton::client
