#include "controller/partition/unfit_replicas.h"

#include <algorithm>

#include "controller/configs/topic_configs.h"
#include "controller/damage/damage_reports.h"
#include "controller/state/demoted_brokers.h"
#include "metadata/peers.h"
#include "metadata/topic_names.h"

namespace moldau {
namespace {

// Null: the broker has not reported it.
const BrokerSessions::Disk* reported_disk(const ControllerView& view, const PartitionRegistration& partition,
                                          BrokerId replica) {
  const auto disks = view.sessions.disks_of(replica);
  if (disks.empty() || !partition.replicas.contains(replica)) return nullptr;
  for (const auto& disk : disks)
    if (disks.size() == 1 || disk.directory_id == partition.directory_of(replica)) return &disk;
  return nullptr;
}

// Whether the replica's disk is full, while enough in-sync replicas for acks=all have twice their reserve. If all disks fill
// together, another leader would only push its followers out of the ISR.
bool is_fuller_than_isr(const ControllerView& view, const TopicImage& topic,
                        const PartitionRegistration& partition, BrokerId replica) {
  const auto* own = reported_disk(view, partition, replica);
  if (!own || !BrokerSessions::is_full(*own)) return false;
  const auto with_space = std::ranges::count_if(partition.isr.raw(), [&](int32_t id) {
    const auto* disk = reported_disk(view, partition, BrokerId(id));
    // Apache Kafka's brokers never report, but leave the ISR when their disk is full.
    return disk ? disk->usable_bytes / 2 >= disk->reserve_bytes : !runs_moldau(view.image, BrokerId(id));
  });
  return with_space >= effective_min_isr(view.image, topic, partition, view.options);
}

// The in-sync replicas that could do without this one.
int64_t count_sound(const ControllerView& view, const TopicPartition& which,
                    const PartitionRegistration& partition, BrokerId replica) {
  return std::ranges::count_if(partition.isr.raw(), [&](int32_t number) {
    const BrokerId id(number);
    const auto* disk = reported_disk(view, partition, id);
    if ((disk && BrokerSessions::is_full(*disk)) || (view.damage && view.damage->is_damaged(which, id)))
      return false;
    // A cancelled reassignment takes an added replica away again.
    return view.image.is_active(id) && !view.sessions.is_leaving(id) &&
           !partition.adding_replicas.contains(id) && view.degraded->can_replace(id, replica);
  });
}

// A follower stops at half of the reserve; that of an internal topic uses it up. A leader can still hand over in order.
bool is_too_full_to_follow(const ControllerView& view, const TopicImage& topic,
                           const PartitionRegistration& partition, BrokerId replica) {
  const auto* disk = reported_disk(view, partition, replica);
  constexpr int64_t kLargeBatchBytes = 1 << 20;
  if (!disk || replica == partition.leader) return false;
  const int64_t kept_free = is_internal_topic(topic.name) ? 0 : disk->reserve_bytes / 2;
  return disk->usable_bytes < std::max(kept_free, kLargeBatchBytes) &&
         is_fuller_than_isr(view, topic, partition, replica);
}

// A replica that still fetches also has the latest acks=1 records.
bool misses_leader_unlike_others(const ControllerView& view, const PartitionRegistration& partition,
                                 BrokerId replica) {
  return view.degraded && view.is_degraded(partition.leader) &&
         view.degraded->misses(replica, partition.leader) &&
         std::ranges::any_of(partition.isr.raw(), [&](int32_t id) {
           return view.degraded->is_sound(BrokerId(id)) &&
                  !view.degraded->misses(BrokerId(id), partition.leader);
         });
}

bool is_less_healthy(const ControllerView& view, const TopicImage& topic, PartitionId index,
                     const PartitionRegistration& partition, BrokerId replica) {
  if (!view.degraded) return is_fuller_than_isr(view, topic, partition, replica);
  // As a follower that the ISR cannot do without, a leader that only cannot fetch would stop the partition.
  const bool has_trouble = replica == partition.leader
                               ? view.is_degraded(replica) && !view.degraded->leads_well(replica)
                               : view.is_degraded(replica) || view.degraded->was_stalled(replica);
  return misses_leader_unlike_others(view, partition, replica) ||
         (has_trouble && count_sound(view, {topic.id, index}, partition, replica) > 0) ||
         is_fuller_than_isr(view, topic, partition, replica);
}

}  // namespace

bool is_unfit(const ControllerView& view, const TopicImage& topic, PartitionId index,
              const PartitionRegistration& partition, BrokerId replica) {
  const auto can_take_over = [&](int32_t number) {
    const BrokerId id(number);
    return !is_demoted(view.image, id) && (!view.degraded || view.degraded->is_sound(id)) &&
           view.image.is_active(id) && !is_less_healthy(view, topic, index, partition, id) &&
           !(view.damage && view.damage->is_damaged({topic.id, index}, id));
  };
  return is_less_healthy(view, topic, index, partition, replica) ||
         (is_demoted(view.image, replica) && std::ranges::any_of(partition.isr.raw(), can_take_over));
}

bool is_left_out(const ControllerView& view, const TopicImage& topic, PartitionId index,
                 const PartitionRegistration& partition, BrokerId replica) {
  if (!view.degraded ||
      (!view.is_degraded(replica) && !is_too_full_to_follow(view, topic, partition, replica)))
    return false;
  // A second copy is worth the risk of a relapse, and a slow copy is better than none.
  const DegradedBrokers::Verdict* verdict = view.degraded->find(replica);
  const bool can_follow = verdict && (verdict->works_again || verdict->is_slow) &&
                          !is_too_full_to_follow(view, topic, partition, replica);
  const int64_t needed =
      std::max<int64_t>(effective_min_isr(view.image, topic, partition, view.options), partition.slack + 1);
  return count_sound(view, {topic.id, index}, partition, replica) >=
         std::max<int64_t>(needed, can_follow ? 2 : 1);
}

bool is_passed_over(const ControllerView& view, const TopicPartition& which,
                    const PartitionRegistration& partition, BrokerId replica) {
  return partition.slack > 0 && partition.in_conflict.empty() && view.is_degraded(replica) &&
         count_sound(view, which, partition, replica) > partition.slack;
}

}  // namespace moldau
