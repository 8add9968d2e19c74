#include "programs/baton/archive/postgres_flag.h"

#include <cstdlib>

#include "programs/baton/archive/postgres.h"
#include "programs/baton/kit/runtime.h"

namespace baton::commands {

void add_postgres_flag(CLI::App& command, std::string& url) {
  command
      .add_option("--postgres", url,
                  "the database, as a URL or as key=value pairs (environment: BATON_POSTGRES);\n"
                  "put a password in that variable, in PGPASSWORD or in ~/.pgpass, where ps does "
                  "not show it")
      ->type_name("URL");
}

int resolve_postgres_flag(const std::string& command, std::string& url) {
  const char* variable = std::getenv("BATON_POSTGRES");
  if (url.empty() && variable != nullptr) url = variable;
  url.erase(url.find_last_not_of(" \t\r\n") + 1);
  url.erase(0, url.find_first_not_of(" \t\r\n"));
  if (url.empty()) return usage_error(command, "give --postgres URL or set BATON_POSTGRES");
  const Status status = archive::check_postgres_url(url);
  if (status.ok()) return 0;
  if (status.code() == ErrorCode::kInvalidArgument) return usage_error(command, status.message());
  print_error(status.message());
  return kFailed;
}

}  // namespace baton::commands
