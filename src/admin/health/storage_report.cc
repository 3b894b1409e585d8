#include "admin/health/storage_report.h"

#include <fmt/format.h>

#include "base/json/json.h"
#include "protocol/messages/describe_cluster.h"

namespace moldau::health {
namespace {

template <class T, class Plain>
concept ReportPart = std::same_as<std::remove_const_t<T>, Plain>;

// The members of each object, for writing and for reading.
void report_members(ReportPart<ReportedDamage> auto& damage, const auto& member) {
  member("topic", damage.topic);
  member("partition", damage.partition);
  member("first_offset", damage.first_offset);
  member("last_offset", damage.last_offset);
  member("state", damage.state);
  member("waiting_for", damage.waiting_for);
  member("file", damage.file);
  member("cause", damage.cause);
}
void report_members(ReportPart<ReportedLog> auto& log, const auto& member) {
  member("path", log.path);
  member("bytes", log.bytes);
  member("reason", log.reason);
}
void report_members(ReportPart<ReportedDegradation> auto& degraded, const auto& member) {
  member("broker", degraded.broker);
  member("cause", degraded.cause);
  member("age_ms", degraded.age_ms);
}

void report_members(ReportPart<ReportedDisk> auto& disk, const auto& member) {
  member("path", disk.path);
  member("free_bytes", disk.free_bytes);
  member("reserve_bytes", disk.reserve_bytes);
}
void report_members(ReportPart<ReportedHold> auto& held, const auto& member) {
  member("topic", held.topic);
  member("partition", held.partition);
  member("hold", held.hold);
}
void report_members(ReportPart<ReportedScrub> auto& scrub, const auto& member) {
  member("id", scrub.id);
  member("finished", scrub.finished);
  member("logs", scrub.logs);
  member("total_logs", scrub.total_logs);
  member("bytes", scrub.bytes);
  member("total_bytes", scrub.total_bytes);
  member("damaged_segments", scrub.damaged_segments);
  member("failures", scrub.failures);
  member("first_failure", scrub.first_failure);
}
void report_members(ReportPart<TieredPartition> auto& tiered, const auto& member) {
  member("topic", tiered.topic);
  member("partition", tiered.partition);
  member("is_loaded", tiered.is_loaded);
  member("log_start", tiered.log_start);
  member("local_start", tiered.local_start);
  member("log_end", tiered.log_end);
  member("last_tiered", tiered.last_tiered);
  member("local_bytes", tiered.local_bytes);
  member("remote_bytes", tiered.remote_bytes);
  member("remote_segments", tiered.remote_segments);
  member("lag_bytes", tiered.lag_bytes);
  member("lag_segments", tiered.lag_segments);
}
void report_members(ReportPart<TierProblem> auto& problem, const auto& member) {
  member("kind", problem.kind);
  member("message", problem.message);
}
void report_members(ReportPart<TierReport> auto& tier, const auto& member) {
  member("enabled", tier.enabled);
  member("partitions", tier.partitions);
  member("problems", tier.problems);
}
void report_members(ReportPart<StorageReport> auto& report, const auto& member) {
  member("damage", report.damage);
  member("unknown_logs", report.unknown_logs);
  member("damage_count", report.damage_count);
  member("unknown_log_count", report.unknown_log_count);
  member("repaired", report.repaired);
  member("scrubbed_ms", report.scrubbed_ms);
  member("full_disks", report.full_disks);
  member("stuck_dead_letters", report.stuck_dead_letters);
  member("stalled_mirrors", report.stalled_mirrors);
  member("stalled_queues", report.stalled_queues);
  member("registry_problems", report.registry_problems);
  member("stuck_replicas", report.stuck_replicas);
  member("cleanup_paused", report.cleanup_paused);
  member("scrub", report.scrub);
  member("controllers", report.controllers);
  member("older_controllers", report.older_controllers);
  member("tier", report.tier);
  member("holds", report.holds);
  member("remote_damage", report.remote_damage);
  member("stall", report.stall);
  member("degraded", report.degraded);
}

template <class T>
json::Value write_report_part(const T& part) {
  if constexpr (std::integral<T> || std::same_as<T, std::string>) {
    return json::Value(part);
  } else if constexpr (requires { part.size(); }) {
    json::Array array;
    for (const auto& element : part) array.push_back(write_report_part(element));
    return array;
  } else {
    json::Object object;
    report_members(
        part, [&object](const char* name, const auto& member) { object[name] = write_report_part(member); });
    return object;
  }
}

// A missing member keeps its default, so that a later release may add members.
template <class T>
void read_report_part(const json::Value* value, T& part) {
  if constexpr (std::same_as<T, bool>) {
    part = value && value->is_bool() && value->get_bool();
  } else if constexpr (std::integral<T>) {
    part = json::as_integer<T>(value).value_or(part);
  } else if constexpr (std::same_as<T, std::string>) {
    part = json::as_string(value).value_or("");
  } else if constexpr (requires { part.size(); }) {
    for (const json::Value& element : json::elements(value)) read_report_part(&element, part.emplace_back());
  } else {
    report_members(
        part, [value](const char* name, auto& member) { read_report_part(json::find(value, name), member); });
  }
}

}  // namespace

std::string ReportedDamage::text(int32_t node) const {
  const std::string place = fmt::format("{}-{} is damaged on node {} at offsets {}-{}", topic, partition,
                                        node, first_offset, last_offset);
  if (state == kRepairing) return place + "; it is being repaired";
  if (state == kNoIntactCopy)
    return place + ", and no replica has an intact copy; see `moldau storage damage`";
  if (waiting_for.empty()) return place + "; the repair waits for another node";
  return fmt::format("{}; the repair waits for node {}", place, fmt::join(waiting_for, " or "));
}

std::string StorageReport::to_json() const {
  return json::serialize(write_report_part(*this));
}

Result<StorageReport> read_storage_report(const protocol::DescribeClusterResponse& response) {
  if (const auto code = static_cast<ErrorCode>(response.error_code); code != ErrorCode::kNone)
    return fail(code, std::string(response.error_message.value_or(error_name(code))));
  if (response.report.empty())
    return fail(ErrorCode::kUnsupportedVersion,
                "it runs Apache Kafka or a release of Moldau that does not look for damage");
  const auto parsed = json::parse(as_text(response.report));
  if (!parsed || !json::find(&*parsed, "damage"))
    return fail(ErrorCode::kCorruptMessage, "its report is malformed");
  StorageReport report;
  read_report_part(&*parsed, report);
  return report;
}

Result<StorageReport> report_or_stall(Result<StorageReport> report) {
  if (report || report.error().code != ErrorCode::kKafkaStorageError) return report;
  StorageReport stalled;
  stalled.stall = std::move(report.error().message);
  return stalled;
}

}  // namespace moldau::health
