// Looks for a feature in a HELLO or HELLO_OK. A template, so that common/base does not depend on
// protobuf.
#pragma once

#include <algorithm>
#include <string_view>

#include "common/base/features.h"

namespace baton {

template <class Hello>
bool announces(const Hello& hello, std::string_view feature) {
  return std::find(hello.feature().begin(), hello.feature().end(), feature) !=
         hello.feature().end();
}

}  // namespace baton
