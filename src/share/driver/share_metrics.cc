#include <array>
#include <map>
#include <tuple>

#include "ports/metrics.h"
#include "share/driver/shares.h"

namespace moldau::delivery {
namespace {

void write_share_counters(metrics::PrometheusText& out, const std::vector<LaneSample>& lanes) {
  constexpr std::array<std::pair<std::string_view, int64_t RecordCounts::*>, 7> kEvents{{
      {"acquired", &RecordCounts::acquired},
      {"accepted", &RecordCounts::accepted},
      {"released", &RecordCounts::released},
      {"rejected", &RecordCounts::rejected},
      {"renewed", &RecordCounts::renewed},
      {"expired", &RecordCounts::expired},
      {"exhausted", &RecordCounts::exhausted},
  }};
  LaneSample sum;
  for (const LaneSample& lane : lanes) {
    for (const auto& [name, count] : kEvents) sum.counts.*count += lane.counts.*count;
    sum.state_failures += lane.state_failures;
  }
  out.family("moldau_share_records_total", "counter", "records of share groups, by what happened to them");
  for (const auto& [name, count] : kEvents) out.sample().label("event", name).value(sum.counts.*count);
  out.counter("moldau_share_partition_state_failures_total",
              "failed attempts to load or store a share partition", sum.state_failures);
}

void write_share_windows(metrics::PrometheusText& out, const ClusterImage& image,
                         const std::vector<LaneSample>& lanes) {
  // By labels, because escaping can make two group ids equal.
  std::map<std::tuple<std::string, std::string_view, int64_t>, const WindowSample*> windows;
  for (const LaneSample& lane : lanes)
    for (const WindowSample& window : lane.windows)
      if (const TopicImage* topic = image.topic(window.key.partition.topic_id))
        windows[{metrics::as_utf8_label(window.key.group), topic->name,
                 window.key.partition.partition.value}] = &window;
  const auto gauge = [&](std::string_view name, std::string_view help, const auto& value) {
    out.family(name, "gauge", help);
    for (const auto& [labels, window] : windows) {
      const auto& [group, topic, partition] = labels;
      out.sample()
          .label("group", group)
          .label("topic", topic)
          .label("partition", partition)
          .value(std::invoke(value, *window));
    }
  };
  gauge("moldau_share_oldest_unfinished_age_seconds",
        "age of the oldest record that the share group has not finished",
        [](const WindowSample& window) { return static_cast<double>(window.oldest_age_ms) / 1000; });
  gauge("moldau_share_acquired_records", "records that members hold", &WindowSample::acquired);
  gauge("moldau_share_archiving_records", "records that wait for their dead letters",
        &WindowSample::archiving);
}

}  // namespace

void Shares::add_metrics(metrics::Registry& registry) {
  registry.add([this](const metrics::Scrape& /*scrape*/) -> metrics::Writer {
    return [stuck = static_cast<int64_t>(stuck_.size())](metrics::PrometheusText& out) {
      out.gauge("moldau_share_stuck_dead_letter_partitions",
                "share partitions that cannot write their dead letters", stuck);
    };
  });
  registry.add_per_lane(
      parts_.runtime.lanes(), [this](size_t lane) { return sample(lane); },
      [](metrics::PrometheusText& out, const metrics::Scrape& scrape, const std::vector<LaneSample>& lanes) {
        write_share_counters(out, lanes);
        if (scrape.image) write_share_windows(out, *scrape.image, lanes);
      });
}

}  // namespace moldau::delivery
