// Registers kept metrics, and writes sampled ones as text.
#include "monitoring/families.h"

#include <array>
#include <charconv>
#include <cmath>

#include "model/assert.h"

namespace stator::monitoring {
namespace {

void append_label_value(std::string& text, std::string_view value) {
  for (const char byte : value) {
    if (byte == '\\' || byte == '"' || byte == '\n') text += '\\';
    text += byte == '\n' ? 'n' : byte;
  }
}

void append_sample_value(std::string& text, double value) {
  if (std::isnan(value)) return void(text += "NaN");
  std::array<char, 32> digits{};
  char* const end = digits.data() + digits.size();
  // Counts are written as integers: the shortest form of 100000 would be 1e+05.
  const bool whole = std::abs(value) < 1e15 && value == std::floor(value);
  text.append(digits.data(), whole ? std::to_chars(digits.data(), end, static_cast<int64_t>(value)).ptr
                                   : std::to_chars(digits.data(), end, value).ptr);
}

}  // namespace

prometheus::Labels label_pairs(const LabelNames& names, LabelValues values) {
  STATOR_ASSERT(names.size() == values.size(), "a value for each label");
  prometheus::Labels labels;
  for (size_t i = 0; i < names.size(); ++i) labels.emplace(names[i], values.begin()[i]);
  return labels;
}

Counters counters(prometheus::Registry& registry, const char* name, const char* help, LabelNames labels) {
  return {prometheus::BuildCounter().Name(name).Help(help).Register(registry), std::move(labels)};
}

Gauges gauges(prometheus::Registry& registry, const char* name, const char* help, LabelNames labels) {
  return {prometheus::BuildGauge().Name(name).Help(help).Register(registry), std::move(labels)};
}

Histograms histograms(prometheus::Registry& registry, const char* name, const char* help, LabelNames labels) {
  return {prometheus::BuildHistogram().Name(name).Help(help).Register(registry), std::move(labels)};
}

prometheus::Counter& counter(prometheus::Registry& registry, const char* name, const char* help) {
  return counters(registry, name, help, {}).with({});
}

prometheus::Gauge& gauge(prometheus::Registry& registry, const char* name, const char* help) {
  return gauges(registry, name, help, {}).with({});
}

prometheus::Histogram& histogram(prometheus::Registry& registry, const char* name, const char* help,
                                 prometheus::Histogram::BucketBoundaries buckets) {
  return histograms(registry, name, help, {}).with({}, std::move(buckets));
}

Scrape::Samples::Samples(prometheus::MetricFamily family, LabelNames labels, Form form)
    : family_(std::move(family)), labels_(std::move(labels)), form_(form) {}

void Scrape::Samples::add(LabelValues labels, double value) {
  STATOR_ASSERT(labels_.size() == labels.size(), "a value for each label");
  if (form_ == Form::kFamilies) {
    prometheus::ClientMetric& series = family_.metric.emplace_back();
    for (size_t i = 0; i < labels_.size(); ++i) series.label.push_back({labels_[i], std::string(labels.begin()[i])});
    series.counter.value = series.gauge.value = value;
    return;
  }
  text_ += family_.name;
  for (size_t i = 0; i < labels_.size(); ++i) {
    text_.append(i == 0 ? "{" : ",").append(labels_[i]).append("=\"");
    append_label_value(text_, labels.begin()[i]);
    text_ += '"';
  }
  text_ += labels_.empty() ? " " : "} ";
  append_sample_value(text_, value);
  text_ += '\n';
}

Scrape::Samples& Scrape::counters(const char* name, const char* help, LabelNames labels) {
  return families_.emplace_back(prometheus::MetricFamily{name, help, prometheus::MetricType::Counter, {}}, std::move(labels),
                                form_);
}

Scrape::Samples& Scrape::gauges(const char* name, const char* help, LabelNames labels) {
  return families_.emplace_back(prometheus::MetricFamily{name, help, prometheus::MetricType::Gauge, {}}, std::move(labels),
                                form_);
}

void Scrape::append_to(std::string& exposition) const {
  for (const Samples& samples : families_) {
    if (samples.text_.empty()) continue;
    const prometheus::MetricFamily& family = samples.family_;
    exposition.append("# HELP ").append(family.name).append(" ").append(family.help).append("\n# TYPE ").append(family.name);
    exposition.append(family.type == prometheus::MetricType::Counter ? " counter\n" : " gauge\n").append(samples.text_);
  }
}

void Scrape::move_to(std::vector<prometheus::MetricFamily>& families) {
  for (Samples& samples : families_) {
    if (!samples.family_.metric.empty()) families.push_back(std::move(samples.family_));
  }
}

}  // namespace stator::monitoring
