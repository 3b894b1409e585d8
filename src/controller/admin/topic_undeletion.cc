#include "controller/admin/topic_undeletion.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/simulation_hooks.h"
#include "controller/admin/topic_deletion.h"
#include "controller/configs/config_records.h"
#include "controller/partition/partition_changes.h"
#include "metadata/backup/cleanup_pause.h"
#include "metadata/deleted_topics.h"
#include "metadata/topic_names.h"
#include "mirror/settings.h"
#include "mirror/topic_mark.h"
#include "protocol/metadata/topic_record.h"

namespace moldau {
namespace {

using UndeleteRequest = protocol::AlterDeletedTopicRequest;

// Its only replica gets no election, as at a creation.
void lead_without_election(const ClusterImage& image, const ReplicaList& holders, PartitionRegistration& p) {
  const ReplicaList registered =
      p.replicas.where([&](int32_t id) { return image.broker(BrokerId(id)) != nullptr; });
  const ReplicaList& candidates = holders.empty() ? registered : holders;
  p.slack = 0;
  p.last_known_elr = {};
  if (candidates.empty()) return;
  const BrokerId only = candidates[0];
  if (acceptable_leaders(image, p)(only)) p.leader = only;
  if (p.has_leader() || image.feature_level(kEligibleLeaderReplicasFeature) == 0)
    p.isr = ReplicaList{only.value};
  else
    p.elr = p.last_known_elr = ReplicaList{only.value};
}

// As if all its brokers had stopped: those that were in sync are eligible, and an election compares their logs.
PartitionRegistration undeleted_partition(const ClusterImage& image, const PartitionRegistration& before,
                                          const std::set<int32_t>& without_log, LeaderEpoch epoch) {
  const auto is_registered = [&](int32_t id) { return image.broker(BrokerId(id)) != nullptr; };
  std::vector<int32_t> holders, others;
  for (const int32_t id : before.replicas.raw())
    if (is_registered(id) && before.is_member(BrokerId(id)))
      (before.is_clean_member(BrokerId(id)) && !without_log.contains(id) ? holders : others).push_back(id);
  std::ranges::sort(holders);
  PartitionRegistration p = before;
  p.isr = p.elr = p.last_known_elr = {};
  p.leader = p.last_leader = kNoBroker;
  p.hand_over = false;
  p.leader_epoch = epoch;
  p.partition_epoch = PartitionEpoch(before.partition_epoch.value + 1);
  if (!compares_logs(image, p)) {
    lead_without_election(image, ReplicaList(holders), p);
    return p;
  }
  if (holders.empty() || !image.metadata_version().eligible_leader_replicas) {
    p.slack = 0;
    return p;
  }
  p.elr = ReplicaList(holders);
  const BrokerId last = before.has_leader() ? before.leader : before.last_leader;
  if (p.elr.contains(last)) p.last_leader = last;
  if (p.slack > 0)
    p.last_known_elr = ReplicaList(others);
  else if (p.last_leader != kNoBroker && image.feature_level(kEligibleLeaderReplicasFeature) > 0)
    p.last_known_elr = ReplicaList{last.value};
  return p;
}

// Clients that know no topic ids ignore metadata with a lower epoch than they have seen under the name.
LeaderEpoch epoch_of_undeletion(const KeptMetadata& kept, const TopicImage* replaced) {
  LeaderEpoch highest(0);
  for (const auto& [index, partition] : kept.partitions) highest = std::max(highest, partition.leader_epoch);
  if (replaced)
    replaced->partitions.for_each([&](PartitionId /*index*/, const PartitionRegistration& partition) {
      highest = std::max(highest, partition.leader_epoch);
    });
  return LeaderEpoch(highest.value + 1);
}

Status check_name_for_undeletion(const ControllerView& view, const UndeleteRequest& request) {
  const TopicImage* namesake = view.image.topic(request.name);
  if (namesake && namesake->id != request.replaced_topic_id)
    return fail(ErrorCode::kTopicAlreadyExists, fmt::format("Topic '{}' already exists.", request.name));
  if (namesake && !view.options.delete_topic_enable)
    return fail(ErrorCode::kTopicDeletionDisabled, "Topic deletion is disabled.");
  if (namesake) return check_deletable(view.image, *namesake);
  if (const std::string_view colliding = view.index.colliding_topic(request.name); !colliding.empty())
    return fail(ErrorCode::kInvalidTopicException,
                fmt::format("Topic '{}' collides with existing topic: {}", request.name, colliding));
  return {};
}

// Nothing could make the copy writable.
Status check_mirror_of_undeletion(const ClusterImage& image, const KeptMetadata& kept) {
  for (const KeptMetadata::Config& config : kept.configs) {
    if (config.key != kMirrorKey) continue;
    const mirror::TopicMark mark = mirror::TopicMark::parse(config.value);
    if (mark.state != mirror::State::kStopped && !mirror::read_mirrors(image).contains(mark.mirror))
      return fail(
          ErrorCode::kPolicyViolation,
          fmt::format("The topic was an unfinished copy of mirror {}, which no longer exists.", mark.mirror));
  }
  return {};
}

Status add_undeletion(const ControllerView& view, const UndeleteRequest& request, const DeletionNote& note,
                      WallMs now_ms, RecordBuffer& records) {
  const ClusterImage& image = view.image;
  if (!all_nodes_keep_deleted_topics(image))
    return fail(ErrorCode::kPolicyViolation, "A registered node runs Apache Kafka or an older Moldau.");
  TRY(check_name_for_undeletion(view, request));
  TRY_ASSIGN(const KeptMetadata kept, read_kept_metadata(image, note.id));
  TRY(check_mirror_of_undeletion(image, kept));
  std::map<PartitionId, std::set<int32_t>> without_log;
  for (const auto& lost : request.lost_logs)
    for (const int32_t index : lost.partitions)
      if (kept.partitions.contains(PartitionId(index)))
        without_log[PartitionId(index)].insert(lost.broker_id);
  const TopicImage* replaced = image.topic(note.name);
  const LeaderEpoch epoch = epoch_of_undeletion(kept, replaced);
  if (replaced) add_topic_deletion(view, *replaced, now_ms, records);
  records.add(protocol::TopicRecord{.name = note.name, .topic_id = note.id}, 0);
  for (const KeptMetadata::Config& config : kept.configs)
    add_config_record(records, config.resource, config.key, config.value);
  for (const auto& [index, before] : kept.partitions)
    records.add(undeleted_partition(image, before, without_log[index], epoch).to_record(note.id, index),
                image.metadata_version().partition_record);
  note_undeletion(records, image, note, epoch);
  reached<"a topic is undeleted">();
  return {};
}

}  // namespace

Result<Plan<protocol::AlterDeletedTopicResponse>> plan_deleted_topic(const ControllerView& view,
                                                                     const UndeleteRequest& request,
                                                                     const TopicAccess& access,
                                                                     WallMs now_ms) {
  const bool undeletes = request.action == "undelete";
  if (!undeletes && request.action != "purge") return invalid_request("The action is unknown.");
  if (!TopicAccess::allows(access.remove, request.name) ||
      (undeletes && !TopicAccess::allows(access.create, request.name)))
    return fail(ErrorCode::kTopicAuthorizationFailed, "Topic authorization failed.");
  Plan<protocol::AlterDeletedTopicResponse> plan;
  const auto note = find_kept_topic(view.image, request.topic_id);
  if (!note || note->name != request.name) {
    const TopicImage* topic = view.image.topic(request.topic_id);
    const bool is_done = undeletes ? topic && topic->name == request.name : !note && !topic;
    if (is_done) return plan;
    return fail(ErrorCode::kUnknownTopicId, "No deleted topic with this name and id is kept.");
  }
  if (undeletes)
    TRY(add_undeletion(view, request, *note, now_ms, plan.records));
  else
    remove_deletion_note(plan.records, view.image, note->id);
  return plan;
}

Result<Plan<protocol::NoteMarkersResponse>> plan_noted_markers(const ClusterImage& image,
                                                               const protocol::NoteMarkersRequest& request) {
  Plan<protocol::NoteMarkersResponse> plan;
  plan.atomic = false;
  std::set<std::pair<Uuid, int64_t>> noted;
  for (const auto& marker : request.markers) {
    if (image.topic(marker.topic_id)) return fail(ErrorCode::kLeaderNotAvailable);
    const ProducerId producer(marker.producer_id);
    if (!find_kept_topic(image, marker.topic_id) || has_noted_marker(image, marker.topic_id, producer) ||
        !noted.emplace(marker.topic_id, marker.producer_id).second)
      continue;
    add_noted_marker(
        plan.records, marker.topic_id,
        {{producer, ProducerEpoch(marker.producer_epoch)}, marker.commit, marker.coordinator_epoch});
  }
  return plan;
}

OwnPlan plan_note_expiry(const ClusterImage& image, WallMs now_ms) {
  OwnPlan plan;
  plan.atomic = false;
  if (pauses_cleanup(image)) return plan;
  for (const DeletionNote& note : deletion_notes(image)) {
    plan.more = plan.records.size() >= kMaxRecordsPerPlan / 2;
    if (plan.more) break;
    if (note.expires_ms <= now_ms) remove_deletion_note(plan.records, image, note.id);
  }
  return plan;
}

}  // namespace moldau
