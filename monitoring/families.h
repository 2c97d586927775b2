// How a metric is declared, in whichever file counts it. There are two kinds:
//
//   kept     counter(), gauge(), histogram() and their plurals add a metric to Metrics::registry(). Any thread updates it.
//   sampled  a collector (Metrics::on_collect) writes current values into a Scrape. A series that it stops writing disappears.
//
// Name, help and label names must be literals: monitoring/reference.py makes docs/reference/metrics.md from these calls. Do not
// name a label job, instance, cluster, node, zone or region: Prometheus renames a label that the target has too.
#pragma once

#include <prometheus/counter.h>
#include <prometheus/gauge.h>
#include <prometheus/histogram.h>
#include <prometheus/metric_family.h>
#include <prometheus/registry.h>

#include <deque>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace stator::monitoring {

using LabelNames = std::vector<const char*>;
using LabelValues = std::initializer_list<std::string_view>;  // in the order of the names

prometheus::Labels label_pairs(const LabelNames& names, LabelValues values);

// The series of a kept metric. Valid as long as its registry.
template <class Metric>
class Labelled {
 public:
  Labelled(prometheus::Family<Metric>& family, LabelNames names) : family_(&family), names_(std::move(names)) {}

  // Adds the series if it is new; a histogram also needs its buckets. Takes a lock, so keep the result.
  template <class... Buckets>
  Metric& with(LabelValues values, Buckets&&... buckets) const {
    return family_->Add(label_pairs(names_, values), std::forward<Buckets>(buckets)...);
  }
  // References to the series are invalid afterwards.
  void remove(Metric& series) const { family_->Remove(&series); }

 private:
  prometheus::Family<Metric>* family_;
  LabelNames names_;
};
using Counters = Labelled<prometheus::Counter>;
using Gauges = Labelled<prometheus::Gauge>;
using Histograms = Labelled<prometheus::Histogram>;

// Declaring a name again returns the same metric.
Counters counters(prometheus::Registry& registry, const char* name, const char* help, LabelNames labels);
Gauges gauges(prometheus::Registry& registry, const char* name, const char* help, LabelNames labels);
Histograms histograms(prometheus::Registry& registry, const char* name, const char* help, LabelNames labels);
prometheus::Counter& counter(prometheus::Registry& registry, const char* name, const char* help);
prometheus::Gauge& gauge(prometheus::Registry& registry, const char* name, const char* help);
prometheus::Histogram& histogram(prometheus::Registry& registry, const char* name, const char* help,
                                 prometheus::Histogram::BucketBoundaries buckets);

// The sampled metrics of one scrape. One thread. Each name is declared once.
class Scrape {
 public:
  // Text is written directly, which is several times faster than building families and serializing them.
  enum class Form : uint8_t { kText, kFamilies };

  class Samples {
   public:
    Samples(prometheus::MetricFamily family, LabelNames labels, Form form);
    // NaN stands for "unknown". Label values are UTF-8.
    void add(LabelValues labels, double value);

   private:
    friend class Scrape;
    prometheus::MetricFamily family_;
    LabelNames labels_;
    Form form_;
    std::string text_;
  };

  explicit Scrape(Form form) : form_(form) {}

  // The results are valid as long as the scrape.
  Samples& counters(const char* name, const char* help, LabelNames labels);
  Samples& gauges(const char* name, const char* help, LabelNames labels);
  void gauge(const char* name, const char* help, double value) { gauges(name, help, {}).add({}, value); }

  void append_to(std::string& exposition) const;                  // of Form::kText
  void move_to(std::vector<prometheus::MetricFamily>& families);  // of Form::kFamilies

 private:
  const Form form_;
  std::deque<Samples> families_;
};

}  // namespace stator::monitoring
