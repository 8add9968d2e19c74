// Recognises an error of the operating system in a Status.
#pragma once

#include <cerrno>
#include <string>
#include <system_error>

#include "common/base/status.h"

namespace baton {

// LevelDB reports such an error without its number, as "FILE: " and the system's own text. So this
// function has to search the message. No other code should.
inline bool is_system_error(const Status& status, std::errc error) {
  return status.message().find(": " + std::make_error_code(error).message()) != std::string::npos;
}

inline bool is_lack_of_space(const Status& status) {
  constexpr auto kQuotaExceeded = static_cast<std::errc>(EDQUOT);
  return is_system_error(status, std::errc::no_space_on_device) ||
         is_system_error(status, kQuotaExceeded);
}

}  // namespace baton
