#include "controller/partition/partition_changes.h"

#include <algorithm>

#include "base/planted_bug.h"
#include "controller/configs/topic_configs.h"
#include "controller/damage/damage_reports.h"
#include "controller/partition/lost_end_records.h"
#include "controller/partition/partition_states.h"
#include "controller/partition/replica_states.h"
#include "controller/partition/slack_change.h"
#include "controller/partition/unfit_replicas.h"
#include "metadata/peers.h"
#include "metadata/quorum_acks.h"

namespace moldau {
namespace {

std::string pair_of(std::string_view from, std::string_view to) {
  return std::string(from) + " to " + std::string(to);
}

bool has_duplicates(const ReplicaList& ids) {  // they are few
  const auto all = ids.raw();
  for (size_t i = 1; i < all.size(); ++i)
    if (const auto before = all.first(i); std::ranges::find(before, all[i]) != before.end()) return true;
  return false;
}

// P1, P2 and the invariants of placeholders.
std::string why_impossible(const PartitionRegistration& p) {
  if (p.replicas.empty() || p.directories.size() != p.replicas.size() || has_duplicates(p.replicas))
    return "its replica list is empty, has duplicates, or does not match its directories";
  if (p.has_leader() && !p.isr.contains(p.leader)) return "its leader isn't in the ISR";
  if (has_duplicates(p.isr)) return "its ISR names a replica twice";
  for (int32_t id : p.isr.raw())
    if (id < 0 || !p.replicas.contains(BrokerId(id)) || p.elr.contains(BrokerId(id)))
      return "its ISR has " + std::to_string(id) +
             ", which is a placeholder, not a replica, or an eligible leader replica";
  for (int32_t id : p.elr.raw())
    if (id < 0 || !p.replicas.contains(BrokerId(id)))
      return "its eligible leader replicas include a placeholder or a broker that is not a replica: " +
             std::to_string(id);
  for (int32_t id : p.adding_replicas.raw())
    if (id < 0) return "it would add a placeholder";
  return {};
}

// A reassignment that could never end. A log that Apache Kafka wrote may have one.
bool moves_strangers(const PartitionRegistration& p) {
  const auto is_stranger = [&](int32_t id) { return !p.replicas.contains(BrokerId(id)); };
  return std::ranges::any_of(p.adding_replicas.raw(), is_stranger) ||
         std::ranges::any_of(p.removing_replicas.raw(), is_stranger);
}

// What its state follows from; the image is the same.
bool stands_as_before(const PartitionRegistration& before, const PartitionRegistration& after, BrokerId id) {
  return after.replicas.contains(id) && before.isr.contains(id) == after.isr.contains(id) &&
         before.adding_replicas.contains(id) == after.adding_replicas.contains(id) &&
         before.directory_of(id) == after.directory_of(id);
}

std::string why_no_transition(const ClusterImage& image, const PartitionRegistration& before,
                              const PartitionRegistration& after, BrokerId id) {
  const ReplicaState from = state_of(image, &before, id), to = after.replicas.contains(id)
                                                                   ? state_of(image, &after, id)
                                                                   : state_after_removal(image.broker(id));
  if (is_possible_in_one_record(from, to)) return {};
  return "replica " + std::to_string(id.value) + " would go from " + pair_of(name_of(from), name_of(to));
}

}  // namespace

Uuid default_directory(const ClusterImage& image, BrokerId broker) {
  const BrokerRegistration* registration = image.broker(broker);
  if (!registration || registration->log_dirs.size() > 1) return kUnassignedDirectory;
  return registration->log_dirs.empty() ? kMigratingDirectory : registration->log_dirs.front();
}

Acceptable acceptable_leaders(const ClusterImage& image, const PartitionRegistration& partition) {
  return [&image, &partition](BrokerId id) {
    const BrokerRegistration* broker = image.broker(id);
    return broker && broker->is_active() && broker->has_online_dir(partition.directory_of(id));
  };
}

bool has_left(const ControllerView& view, const PartitionRegistration& partition, BrokerId id) {
  return (!partition.has_leader() || !partition.isr.contains(id)) && view.sessions.is_leaving(id);
}

bool compares_logs(const ClusterImage& image, const PartitionRegistration& partition) {
  return has_several_registered(image, partition.replicas) && has_moldau_rules(image, partition) &&
         !is_planted(PlantedBug::kElectsWithoutLogEnds);
}

std::string why_illegal(const ClusterImage& image, const PartitionRegistration& before,
                        const PartitionRegistration& after) {
  if (std::string why = why_impossible(after); !why.empty()) return why;
  if (moves_strangers(after) && !moves_strangers(before))
    return "its reassignment would add or remove a broker that is not a replica";
  const PartitionState from = state_of(&before), to = state_of(&after);
  if (!find_transition(from, to)) return "it would go from " + pair_of(name_of(from), name_of(to));
  for (int32_t id : before.replicas.raw()) {
    if (stands_as_before(before, after, BrokerId(id))) continue;
    if (std::string why = why_no_transition(image, before, after, BrokerId(id)); !why.empty()) return why;
  }
  for (int32_t id : after.replicas.raw())
    if (!before.replicas.contains(BrokerId(id)))
      if (std::string why = why_no_transition(image, before, after, BrokerId(id)); !why.empty()) return why;
  return {};
}

PartitionChanges::PartitionChanges(const ControllerView& view, RecordBuffer& records,
                                   std::vector<std::string>& refused)
    : view_(view),
      records_(records),
      refused_(refused),
      elr_enabled_(view.image.feature_level(kEligibleLeaderReplicasFeature) > 0) {}

const PartitionRegistration* PartitionChanges::find(const TopicImage& topic, PartitionId index) const {
  const auto changed = changed_.find({topic.id, index});
  return changed != changed_.end() ? &changed->second : topic.partition(index);
}

const PartitionChanges::TopicFacts& PartitionChanges::facts(const TopicImage& topic) {
  if (facts_.id == topic.id) return facts_;
  facts_.id = topic.id;
  facts_.unclean_election = unclean_election_enabled(view_.image, topic.name, view_.options);
  if (elr_enabled_) facts_.min_isr = effective_min_isr(view_.image, topic, view_.options);
  const bool quorum = quorum_required_acks(view_.image, topic.name) > 0;
  facts_.quorum_size = quorum ? min_isr_in_force(view_.image, topic.name, view_.options) : 0;
  return facts_;
}

PartitionTarget PartitionChanges::target(const TopicImage& topic, PartitionId index,
                                         const PartitionRegistration& partition) {
  PartitionTarget target{.which = {topic.id, index},
                         .partition = partition,
                         .acceptable = [&view = view_, &partition](BrokerId id) {
                           return acceptable_leaders(view.image, partition)(id) &&
                                  !has_left(view, partition, id);
                         }};
  target.directory_of_new = [&image = view_.image](BrokerId id) { return default_directory(image, id); };
  target.compares_logs = [&image = view_.image, &partition] { return compares_logs(image, partition); };
  if (view_.damage) {
    target.damaged = [&view = view_, which = target.which](BrokerId id) {
      return view.damage->is_damaged(which, id);
    };
    target.may_be_damaged = [&view = view_, which = target.which](BrokerId id) {
      return view.damage->may_be_damaged(view.image, which, id);
    };
  }
  target.unfit = [&view = view_, &topic, index, &partition](BrokerId id) {
    return is_unfit(view, topic, index, partition, id);
  };
  target.elr_enabled = elr_enabled_;
  if (!elr_enabled_) return target;
  target.min_isr = static_cast<size_t>(facts(topic).min_isr);
  target.quorum_size = static_cast<size_t>(facts(topic).quorum_size);
  return target;
}

PartitionTarget PartitionChanges::target_by_config(const TopicImage& topic, PartitionId index,
                                                   const PartitionRegistration& partition) {
  PartitionTarget wish = target(topic, index, partition);
  if (facts(topic).unclean_election) wish.election = Election::kUnclean;
  return wish;
}

PartitionChanges::Outcome PartitionChanges::apply(const TopicImage& topic, const PartitionTarget& target) {
  const MetadataVersion& version = view_.image.metadata_version();
  const auto record = change_partition(target, version);
  if (!record) return Outcome::kNothing;
  const PartitionRegistration& now = *find(topic, target.which.partition);  // the target may be of the image
  PartitionRegistration after = now;
  after.apply(*record);
  const std::string why = loses_member(target, now, after)
                              ? "its ISR would lose a member before quorum acknowledgements allow it"
                              : why_illegal(view_.image, now, after);
  if (!why.empty()) {
    refused_.push_back(topic.name + "-" + std::to_string(target.which.partition.value) + ": " + why);
    return Outcome::kRefused;
  }
  records_.add(*record, version.partition_record);
  if (is_unclean_election(now, after)) add_lost_end(view_, topic, target.which.partition, after, records_);
  changed_.insert_or_assign(target.which, std::move(after));
  return Outcome::kChanged;
}

}  // namespace moldau
