// KnownKeys: knows which idempotency keys already have a task, while new tasks are refused for want
// of memory. Sending such a key again creates nothing, so it can be answered.
//
// Only the ledger knows the keys. So a task with a key is refused once while the center is asked, and
// goes to the ledger when its producer sends it again. An answer is good for a few seconds.
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <utility>

#include "manager/service/center/center_link.h"
#include "manager/service/produce/produce_request.h"
#include "manager/service/service_context.h"

namespace baton::manager {

class KnownKeys {
 public:
  KnownKeys(ServiceContext& context, CenterLink& link) : context_(context), link_(link) {}

  [[nodiscard]] bool has(const std::string& queue, const std::string& key) const;
  // Asks the center about the keys of the request that are not known.
  void ask(const ProduceRequest& request);

 private:
  void on_answer(const v1::KeysKnown& asked, const v1::KeysKnownAnswer& answer);

  ServiceContext& context_;
  CenterLink& link_;
  std::map<std::pair<std::string, Uuid>, MonoTime> known_until_;  // By queue and hash of the key.
  std::size_t queries_ = 0;                                       // In flight.
};

}  // namespace baton::manager
