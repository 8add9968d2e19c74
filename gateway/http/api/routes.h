// The paths of the API, below /api/v1 and /api. openapi.json describes the same for users.
#pragma once

#include <string_view>

#include "gateway/http/api/cluster.h"
#include "gateway/http/exchange.h"

namespace baton::http {

// False, and nothing was answered, when the path is none of the API's.
bool serve_api(Cluster& cluster, const ExchangePtr& exchange);

// For a method that a path has no handler of: 204 to OPTIONS, 405 to any other.
Response other_method(std::string_view method, std::string_view allowed);

}  // namespace baton::http
