// MetricList: collects the response to one scrape. prometheus-cpp formats it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <prometheus/metric_family.h>

#include "common/base/containers/histogram.h"

namespace baton::node {

// A name may come again with other labels, at any time. The values of labels may be any text.
class MetricList {
 public:
  using Labels = std::vector<prometheus::ClientMetric::Label>;

  template <class Number>
  void counter(std::string_view name, std::string_view help, Number value, Labels labels = {}) {
    add(name, help, prometheus::MetricType::Counter, std::move(labels)).counter.value =
        static_cast<double>(value);
  }
  template <class Number>
  void gauge(std::string_view name, std::string_view help, Number value, Labels labels = {}) {
    add(name, help, prometheus::MetricType::Gauge, std::move(labels)).gauge.value =
        static_cast<double>(value);
  }
  void histogram(std::string_view name, std::string_view help, const Histogram& histogram);

  [[nodiscard]] std::string text() const;

 private:
  prometheus::ClientMetric& add(std::string_view name, std::string_view help,
                                prometheus::MetricType type, Labels labels);

  std::vector<prometheus::MetricFamily> families_;
};

}  // namespace baton::node
