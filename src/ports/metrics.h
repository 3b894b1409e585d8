// Registry: the sources of /metrics. A source copies its values on the lanes that own them, and writes its text in the pool.
// Names are those of Kafka's dashboards (the JMX exporter with Strimzi's rules, and kafka_exporter), or else moldau_*.
// Owner: the control lane, which calls the sources. What they refer to lives as long as the node.
#pragma once
#include "base/metrics/prometheus_text.h"
#include "io/fan_out.h"
#include "io/runtime.h"
#include "metadata/cluster_image.h"

namespace moldau::metrics {

struct Scrape {  // any thread may read it until the writers have run
  BrokerId node_id;
  std::shared_ptr<const ClusterImage> image;  // null while the node starts
  bool is_active_controller = false;
  bool has_stalled_lane = false;  // only such a scrape may overlap with another
};

using Writer = std::move_only_function<void(PrometheusText&)>;  // may be null: nothing to write
using Reply = std::function<void(Writer)>;                      // called once, on any lane
using Source = std::function<void(const Scrape&, const Reply&)>;

class Registry {
 public:
  explicit Registry(io::Runtime& runtime) : runtime_(runtime) {}
  io::Runtime& runtime() const { return runtime_; }
  const std::vector<Source>& sources() const { return sources_; }

  // For values of the control lane.
  void add(std::function<Writer(const Scrape&)> sample) {
    sources_.emplace_back(
        [sample = std::move(sample)](const Scrape& scrape, const Reply& reply) { reply(sample(scrape)); });
  }

  // For a source that waits for data lanes. It is left out while one is stalled: a sum over the others would look like a counter reset.
  void add_async(Source source) {
    sources_.emplace_back([source = std::move(source)](const Scrape& scrape, const Reply& reply) {
      scrape.has_stalled_lane ? reply(nullptr) : source(scrape, reply);
    });
  }

  // Calls `sample(i)` on `lanes[i]`, then `write(out, scrape, values)` in the pool. There are no values while the node starts.
  template <class Sample, class Write>
  void add_per_lane(std::span<io::Lane* const> lanes, Sample sample, Write write) {
    using Value = std::invoke_result_t<Sample, size_t>;
    add_async([this, all = std::vector(lanes.begin(), lanes.end()), sample = std::move(sample),
               write = std::move(write)](const Scrape& scrape, const Reply& reply) {
      io::gather<Value>(
          runtime_.control_lane(), std::span(all).first(scrape.image ? all.size() : 0),
          [sample](size_t lane, const auto& sampled) { sampled(sample(lane)); },
          [&scrape, write, reply](std::vector<Value> values) {
            reply([&scrape, write, values = std::move(values)](PrometheusText& out) {
              write(out, scrape, values);
            });
          });
    });
  }

 private:
  io::Runtime& runtime_;
  std::vector<Source> sources_;
};

}  // namespace moldau::metrics
