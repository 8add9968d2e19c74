// What all requests that claim tasks share: their fields, and the claims in their answer.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/http/api/call.h"

namespace baton::http {

using Deliveries = std::vector<client::Delivery>;

// Reads all but the queues.
client::ClaimWish read_wish(Fields& fields, const Exchange& exchange, std::uint32_t tasks_min = 1);
// Returns 0 if the request has no lease.
Millis read_lease(Fields& fields);
std::vector<std::string> read_queues(Fields& fields);
std::vector<std::string> read_types(Fields& fields);

// `json` may have other members already. If the caller is gone first, the claims are released.
void reply_with_claims(const Reply& reply, JsonWriter json, Deliveries deliveries);
void release_unseen(client::BearerClaims& claims, const Deliveries& deliveries);
void reply_with_notice(const Reply& reply, std::optional<client::DeathNotice> notice);

}  // namespace baton::http
