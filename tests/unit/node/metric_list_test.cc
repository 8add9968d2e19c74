#include "programs/node/metric_list.h"

#include "tests/support/catch.h"

namespace baton::node {
namespace {

using Catch::Contains;

TEST_CASE("a histogram's bucket has its bound and everything below") {
  Histogram times;
  times.add(Millis(-5));
  times.add(Millis(1000), 2);
  times.add(Millis(1500));
  times.add(std::chrono::hours(25));
  MetricList list;
  list.histogram("t", "Time.", times);
  for (const char* line : {"t_bucket{le=\"0.0001\"} 1\n", "t_bucket{le=\"0.5\"} 1\n",
                           "t_bucket{le=\"1\"} 3\n", "t_bucket{le=\"86400\"} 4\n",
                           "t_bucket{le=\"+Inf\"} 5\n", "t_count 5\n", "t_sum 90003.5\n"}) {
    CHECK_THAT(list.text(), Contains(line));
  }
}

TEST_CASE("the series of a metric stand together, and a label is only text") {
  MetricList list;
  list.gauge("a", "A.", 1, {{"name", "plain"}});
  list.counter("b_total", "B.", 2);
  list.gauge("a", "A.", 3, {{"name", "\"} 9\nc{\\"}});
  CHECK(list.text() == R"(# HELP a A.
# TYPE a gauge
a{name="plain"} 1
a{name="\"} 9\nc{\\"} 3
# HELP b_total B.
# TYPE b_total counter
b_total 2
)");
}

}  // namespace
}  // namespace baton::node
