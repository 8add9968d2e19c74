#include "programs/node/metric_list.h"

#include <algorithm>
#include <limits>

#include <prometheus/text_serializer.h>

namespace baton::node {

prometheus::ClientMetric& MetricList::add(std::string_view name, std::string_view help,
                                          prometheus::MetricType type, Labels labels) {
  auto family = std::ranges::find(families_, name, &prometheus::MetricFamily::name);
  if (family == families_.end()) {
    family = families_.insert(family, {std::string(name), std::string(help), type, {}});
  }
  prometheus::ClientMetric& metric = family->metric.emplace_back();
  metric.label = std::move(labels);
  return metric;
}

void MetricList::histogram(std::string_view name, std::string_view help,
                           const Histogram& histogram) {
  auto& out = add(name, help, prometheus::MetricType::Histogram, {}).histogram;
  out.sample_count = histogram.count();
  out.sample_sum = histogram.seconds();
  std::uint64_t so_far = 0;
  for (std::size_t i = 0; i < Histogram::kBounds.size(); ++i) {
    so_far += histogram.buckets()[i];
    out.bucket.push_back({so_far, Histogram::kBounds[i]});
  }
  out.bucket.push_back({histogram.count(), std::numeric_limits<double>::infinity()});
}

std::string MetricList::text() const { return prometheus::TextSerializer().Serialize(families_); }

}  // namespace baton::node
