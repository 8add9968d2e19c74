// Includes Catch2, in version 2 (Debian 12) or 3 (Debian 13). The tests use the names of version 2.
#pragma once

// Catch's macros use __COUNTER__, which clang reports where they are expanded.
#ifdef __clang__
#pragma clang diagnostic ignored "-Wc2y-extensions"
#endif

#if __has_include(<catch2/catch_test_macros.hpp>)

#include <string>

#include <catch2/catch_approx.hpp>
#include <catch2/catch_test_macros.hpp>
#include <catch2/catch_version_macros.hpp>
#include <catch2/generators/catch_generators_all.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>
#include <catch2/matchers/catch_matchers_vector.hpp>

namespace Catch {

using Matchers::EndsWith;
using Matchers::StartsWith;
using Matchers::VectorContains;

inline auto Contains(const std::string& part) { return Matchers::ContainsSubstring(part); }

}  // namespace Catch

using Catch::Approx;

#else

#include <catch2/catch.hpp>

#endif
