// AdminFacade::list_exchanges(): reads all pages, and joins the rows of each exchange.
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

}  // namespace

void AdminFacade::list_exchanges(std::string name, Duration timeout, Callback<Exchanges> done) {
  const Status valid = name.empty() ? Status() : validate_exchange_name(name);
  const auto reading =
      std::make_shared<ExchangeReading>(ExchangeReading{v1::Query(), timeout, std::move(done)});
  reading->query.mutable_exchange_list()->set_name(std::move(name));
  home_->post([engine = engine_, reading, valid] {
    valid.ok() ? ask_for_exchanges(*engine, reading) : reading->done(valid);
  });
}

}  // namespace baton::client
