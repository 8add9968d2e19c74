// Guard: keeps the pages of other sites from using a door through the browser of somebody who can
// reach it.
//
// Such a page can send writes, which its Origin gives away. Or it can point its own name at our
// address (DNS rebinding), which its Host gives away.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/http/exchange.h"

namespace baton::http {

class Guard {
 public:
  // invalid_argument: a name or an origin that no browser would ever send.
  static Result<Guard> make(const std::vector<std::string>& names,
                            const std::vector<std::string>& origins);

  // Why the request is refused, if it is. For an origin that was named it adds the headers of CORS.
  std::optional<Problem> admit(Exchange& exchange) const;

 private:
  [[nodiscard]] bool knows(std::string_view host) const;

  std::vector<std::string> names_ = {"localhost"};
  std::vector<std::string> origins_;
};

}  // namespace baton::http
