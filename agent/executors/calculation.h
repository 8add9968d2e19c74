// Calculation: the payload of a COMPUTE task, such as
// {"operation": "addition", "values": [10, 20, 30], "seconds": 20}.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/status.h"
#include "common/base/time.h"

namespace baton::agent {

using Number = long double;  // Holds every 64-bit integer exactly.

struct Calculation {
  // Takes the `count`th value into the result so far.
  using Operation = Number (*)(Number so_far, Number value, Number count);
  Operation operation = nullptr;
  std::vector<Number> values;
  Millis duration{0};  // Spread over the values, so that there is something to watch.

  // Returns the result of the first `done` + 1 values, given that of the first `done`.
  [[nodiscard]] Number step(Number so_far, std::size_t done) const {
    return done == 0 ? values[0] : operation(so_far, values[done], static_cast<Number>(done + 1));
  }
};

// Returns invalid_argument with the cause if the payload is malformed or has no finite result.
// `duration` is for a payload without "seconds".
Result<Calculation> parse_calculation(std::string_view payload, Millis duration = {});
// Returns a JSON number: "150", "0.3".
std::string number_text(Number number);

}  // namespace baton::agent
