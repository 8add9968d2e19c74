// Guard: stops other sites from using a door through a visitor's browser.
//
// The Origin header reveals a write from another site. The Host header reveals a site that points
// its own name at our address (DNS rebinding).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/http/exchange.h"

namespace baton::http {

class Guard {
 public:
  // Returns invalid_argument for a name or an origin that no browser would send.
  static Result<Guard> make(const std::vector<std::string>& names,
                            const std::vector<std::string>& origins);

  // Returns a problem if the request is refused. Adds CORS headers for an allowed origin.
  std::optional<Problem> admit(Exchange& exchange) const;

 private:
  [[nodiscard]] bool knows(std::string_view host) const;

  std::vector<std::string> names_ = {"localhost"};
  std::vector<std::string> origins_;
};

}  // namespace baton::http
