// ExchangeService: lists and removes AMQP's exchanges and bindings (proto/exchanges.proto), by this
// manager's copy of the catalog. The counts of messages are not in the copy, so it asks the center for them.
#pragma once

#include <cstddef>

#include "proto/broker.pb.h"

#include "common/net/reply.h"
#include "manager/service/access/catalog_copy.h"
#include "manager/service/center/center_link.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class ExchangeService {
 public:
  static constexpr std::size_t kCountingMax = 128;  // requests that wait for the center

  ExchangeService(ServiceContext& context, CenterLink& link, const CatalogCopy& catalog)
      : context_(context), link_(link), catalog_(catalog) {}

  // REQUIRES: it is exchange_list, exchange_change or exchange_import. The door carries the last out.
  Status on_query(const v1::Query& query, Reply<v1::Answer> reply);

 private:
  Status list(const v1::Query& query, Reply<v1::Answer> reply);
  Status import_definitions(const v1::ExchangeImport& request, Reply<v1::Answer> reply);
  Status change(const v1::Query& query, Reply<v1::Answer> reply);

  ServiceContext& context_;
  CenterLink& link_;
  const CatalogCopy& catalog_;
  std::size_t counting_ = 0;
};

}  // namespace baton::manager
