// The SQL that creates the outbox's tables and the function baton.enqueue().
#pragma once

#include <string>

namespace baton::outbox {

// Returns statements for a migration. Running them again keeps all rows and grants.
std::string schema_script();
// Returns the same as one statement, which several processes may run at once.
std::string schema_statement();

}  // namespace baton::outbox
