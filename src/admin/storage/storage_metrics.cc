#include "admin/storage/storage_metrics.h"

#include <fmt/format.h>

#include <set>
#include <tuple>

namespace moldau::admin {
namespace {

constexpr size_t kMaxDamageSeries = 100;

void write_damaged_offsets(metrics::PrometheusText& out, const std::vector<ports::Damage>& ranges) {
  if (ranges.empty()) return;
  out.family("moldau_damaged_offsets", "gauge",
             "offsets in one damaged range; at most 100 ranges, the worst first");
  std::set<std::tuple<std::string_view, PartitionId, Offset, Offset>>
      written;  // two files may hold the same offsets
  for (const ports::Damage& range : ranges) {
    if (written.size() == kMaxDamageSeries) break;
    if (!written.emplace(range.topic, range.partition, range.first, range.last).second) continue;
    out.sample()
        .label("topic", range.topic)
        .label("partition", range.partition.value)
        .label("offsets", fmt::format("{}-{}", range.first.value, range.last.value))
        .label("state", damage_state_name(range.state))
        .value(range.last - range.first + 1);
  }
}

}  // namespace

std::string_view damage_state_name(ports::DamageState state) {
  if (state == ports::DamageState::kRepairing) return health::kRepairing;
  return state == ports::DamageState::kWaiting ? health::kWaitingForReplica : health::kNoIntactCopy;
}

void write_storage_metrics(metrics::PrometheusText& out, const StorageSample& sample) {
  const ports::DamageSample& damage = sample.damage;
  out.gauge("moldau_damaged_ranges", "damaged ranges of this node's logs that are not repaired yet",
            uint64_t{damage.ranges.size()});
  write_damaged_offsets(out, damage.ranges);
  out.counter("moldau_damage_found_total", "damaged ranges found", damage.found);
  out.counter("moldau_damage_repaired_total", "damaged ranges repaired", damage.repaired);
  out.counter("moldau_damage_skipped_total", "damaged ranges given up on request", damage.skipped);
  out.counter("moldau_repair_bytes_total", "bytes fetched from other nodes for repairs", damage.repair_bytes);
  out.counter("moldau_scrub_bytes_total", "bytes that the scrubber has read", sample.scrub.bytes);
  out.counter("moldau_scrub_passes_total", "complete background passes of the scrubber", sample.scrub.passes);
  out.counter("moldau_scrub_failures_total", "logs that a pass could not check", sample.scrub.failures);
  out.gauge("moldau_scrub_completed_timestamp_seconds",
            "when the latest background pass ended; 0 if none has",
            std::max<int64_t>(sample.scrubbed_ms, 0) / 1000);
  int64_t unknown_bytes = 0;
  for (const ports::UnknownLog& log : sample.unknown_logs) unknown_bytes += log.bytes;
  out.gauge("moldau_unknown_logs", "logs in log.dirs that the metadata does not know",
            uint64_t{sample.unknown_logs.size()});
  out.gauge("moldau_unknown_log_bytes", "their size", unknown_bytes);
  if (sample.tier) write_tier_metrics(out, *sample.tier);
}

}  // namespace moldau::admin
