// The headers of a task's request, with the symmetric signatures of Standard Webhooks 1.0.
#pragma once

#include <string>
#include <vector>

#include "client/consumer.h"
#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::push {

// The bytes of at least one key. There are several while a key is being replaced.
using SigningKeys = std::vector<std::string>;

// Reads a file or pipe with one key on each line. Fails with invalid_argument, and quotes no key.
Result<SigningKeys> read_signing_keys(const std::string& path);

// Returns lines of the form "name: value", all of printable ASCII. The request's body is the payload.
std::vector<std::string> webhook_headers(const client::Delivery& task, const SigningKeys& keys,
                                         WallTime now);

}  // namespace baton::push
