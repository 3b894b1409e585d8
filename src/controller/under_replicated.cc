#include "controller/under_replicated.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/configs/topic_configs.h"
#include "controller/topic_assignment.h"
#include "metadata/quorum_acks.h"

namespace moldau {
namespace {

using Placed = std::vector<std::vector<int32_t>>;

constexpr std::string_view kEnable = "enable.under.replicated.topic.creation";

std::unexpected<Error> unable(int16_t replication_factor, std::string why) {
  return fail(ErrorCode::kInvalidReplicationFactor, "Unable to replicate the partition " +
                                                        std::to_string(replication_factor) +
                                                        " time(s): " + std::move(why));
}

std::vector<UsableBroker> active_among(const ClusterImage& image, const std::vector<UsableBroker>& usable) {
  std::vector<UsableBroker> active;
  for (const UsableBroker& b : usable)
    if (image.is_active(b.id)) active.push_back(b);
  return active;
}

Result<Placed> place(const std::vector<UsableBroker>& brokers, int32_t count, int16_t replication_factor,
                     RandomStream& random) {
  auto placed = place_replicas(brokers, count, replication_factor, random);
  if (!placed) return unable(replication_factor, placed.error().message);
  return placed;
}

// KIP-409 defines the key as a broker's, so it may have been set where it has no effect.
Result<Placed> place_without_placeholders(const ClusterImage& image, const std::vector<UsableBroker>& usable,
                                          int32_t count, int16_t replication_factor, RandomStream& random) {
  auto placed = place(usable, count, replication_factor, random);
  if (!placed && replication_factor > std::ssize(usable) && !active_among(image, usable).empty())
    placed.error().message += fmt::format(
        " To assign the missing replicas later, set {0}=true in the controllers' files (brokers do not read "
        "it), or run `moldau config alter broker default --set {0}=true`.",
        kEnable);
  return placed;
}

bool all_have_active(const ClusterImage& image, const Placed& placed, size_t least) {
  return std::ranges::all_of(placed, [&](const std::vector<int32_t>& replicas) {
    return static_cast<size_t>(std::ranges::count_if(
               replicas, [&](int32_t id) { return image.is_active(BrokerId(id)); })) >= least;
  });
}

}  // namespace

bool creates_under_replicated(const ClusterImage& image, const ControllerOptions& options) {
  static const config::Key& key = *config::find(config::broker_keys(), kEnable);
  return config::broker_value(key, broker_values(image, options)) == "true";
}

Status check_replica_total(const ControllerView& view, int64_t replicas) {
  if (replicas <= kMaxReplicasPerRequest || !creates_under_replicated(view.image, view.options)) return {};
  return fail(ErrorCode::kPolicyViolation, "Excessively large number of replicas per request.");
}

Result<Placed> place_on_active(const ControllerView& view, int32_t count, int16_t goal,
                               RandomStream& random) {
  const std::vector<UsableBroker> active = active_among(view.image, usable_brokers(view));
  if (active.empty()) return unable(1, "All brokers are currently fenced or in controlled shutdown.");
  return place(active, count, static_cast<int16_t>(std::min<int64_t>(goal, std::ssize(active))), random);
}

Result<Placed> place_new_partitions(const ControllerView& view, int32_t count, int16_t replication_factor,
                                    int32_t min_isr, RandomStream& random) {
  const std::vector<UsableBroker> usable = usable_brokers(view);
  if (!creates_under_replicated(view.image, view.options))
    return place_without_placeholders(view.image, usable, count, replication_factor, random);
  const std::vector<UsableBroker> active = active_among(view.image, usable);
  if (active.empty())
    return unable(replication_factor, "All brokers are currently fenced or in controlled shutdown.");
  const int32_t least = std::min<int32_t>(
      min_isr_for(min_isr, std::min<int64_t>(std::ssize(active), replication_factor)), replication_factor);
  const size_t wanted = static_cast<size_t>(replication_factor);
  if (active.size() >= wanted) {
    TRY_ASSIGN(Placed placed, place(usable, count, replication_factor, random));
    if (all_have_active(view.image, placed, static_cast<size_t>(least))) return placed;
    return place(active, count, replication_factor, random);
  }
  if (active.size() < static_cast<size_t>(least)) {
    const bool may_have_k = view.image.feature_level(kQuorumAcksFeature) > 0;
    return unable(replication_factor, "Only " + std::to_string(active.size()) +
                                          " broker(s) are active, min.insync.replicas" +
                                          (may_have_k ? " or quorum.required.acks" : "") + " requires " +
                                          std::to_string(least) + ".");
  }
  TRY_ASSIGN(Placed placed, place(active, count, static_cast<int16_t>(active.size()), random));
  for (std::vector<int32_t>& replicas : placed)
    for (int32_t id = -1; replicas.size() < wanted; --id) replicas.push_back(id);
  return placed;
}

}  // namespace moldau
