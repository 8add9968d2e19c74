// BATON_CHECK: an assertion that stays enabled in release builds.
//
// Use it only for bugs in this program. Report invalid bytes from disk or network as a Status.
#pragma once

namespace baton {

// Prints the location to stderr and aborts.
[[noreturn]] void check_failed(const char* file, int line, const char* condition);

}  // namespace baton

#ifndef BATON_WITHOUT_INNER_NAMES  // see common/base/status.h
#include <cstdio>
#include <cstdlib>

#define BATON_CHECK(condition)                               \
  do {                                                       \
    if (!(condition)) [[unlikely]]                           \
      ::baton::check_failed(__FILE__, __LINE__, #condition); \
  } while (false)
#endif
