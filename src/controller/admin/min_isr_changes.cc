#include "controller/admin/min_isr_changes.h"

#include <fmt/format.h>

#include <optional>
#include <set>
#include <utility>

#include "controller/admin/elr_clearing.h"
#include "controller/configs/topic_configs.h"
#include "controller/state/plan.h"
#include "metadata/quorum_acks.h"
#include "metadata/replay/image_replay.h"
#include "protocol/metadata/clear_elr_record.h"

namespace moldau {
namespace {

// All topics if `name` is empty.
template <class Visit>
void each_affected_topic(const ClusterImage& image, std::string_view name, const Visit& visit) {
  if (name.empty())
    image.topics().for_each([&](const Uuid& /*id*/, const TopicImage& topic) { visit(topic); });
  else if (const TopicImage* topic = image.topic(name))
    visit(*topic);
}

Result<std::shared_ptr<const ClusterImage>> image_with(std::shared_ptr<const ClusterImage> image,
                                                       const RecordBuffer& configs) {
  const RecordPosition position{image->offset(), image->epoch()};
  ImageReplay replay(std::move(image));
  for (size_t i = 0; i < configs.size(); ++i) TRY(replay.replay(configs[i], position));
  return std::make_shared<const ClusterImage>(replay.image());
}

}  // namespace

Status MinIsrChanges::add(const Change& change, const RecordBuffer& configs) {
  if (view_.image.feature_level(kQuorumAcksFeature) > 0) {
    TRY_ASSIGN(auto after,
               image_with(after_ ? after_ : std::make_shared<const ClusterImage>(view_.image), configs));
    if (!change.accepts_one_copy) TRY(check_copies(change.topic, *after));
    after_ = std::move(after);
  }
  if (change.clears > 0) changes_.push_back(change);
  clears_ += change.clears;
  return {};
}

// M3
Status MinIsrChanges::check_copies(std::string_view name, const ClusterImage& after) const {
  const ClusterImage& before = after_ ? *after_ : view_.image;
  std::optional<std::string> at_risk;
  each_affected_topic(after, name, [&](const TopicImage& topic) {
    if (at_risk || quorum_required_acks(before, topic.name) == 0) return;
    const int32_t min_isr = min_isr_in_force(after, topic.name, view_.options);
    if (min_isr > 1) return;
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      if (!at_risk && min_isr_for(min_isr, p) == 1 && p.isr.size() <= 1 && p.isr.size() + p.elr.size() > 1)
        at_risk = fmt::format("{}-{}", topic.name, index.value);
    });
  });
  if (!at_risk) return {};
  return invalid_config(
      fmt::format("Partition {} has fewer than two replicas in sync. Without quorum.required.acks, only its "
                  "leader could be "
                  "elected, and a power loss there could lose records that are already acknowledged. Wait "
                  "until a follower is "
                  "in sync. To accept the risk, set quorum.required.acks=-1 and min.insync.replicas=1 on the "
                  "topic in one "
                  "request.",
                  *at_risk));
}

MinIsrChanges::Elrs MinIsrChanges::review(const Change& change) const {
  Elrs out;
  if (!after_) return out;
  each_affected_topic(*after_, change.topic, [&](const TopicImage& topic) {
    const int32_t min_isr = min_isr_in_force(*after_, topic.name, view_.options);
    const bool clears_as_kafka = change.changes_min_insync &&
                                 quorum_required_acks(view_.image, topic.name) == 0 &&
                                 quorum_required_acks(*after_, topic.name) == 0;
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      if (p.elr.empty() || !is_subject_to_clear_elr(*after_, p)) return;
      if (std::cmp_greater_equal(p.isr.size(), min_isr_for(min_isr, p)))
        out.invalid.push_back({topic.id, index});
      else if (!clears_as_kafka)
        out.must_keep_some = true;
    });
  });
  return out;
}

// M4
void MinIsrChanges::note_subject_to_clear_elr(const Change& change, std::set<TopicPartition>& cleared) const {
  if (view_.image.metadata_version().level == kMoldauMetadataVersion) return;
  each_affected_topic(view_.image, change.topic, [&](const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& p) {
      if (is_subject_to_clear_elr(view_.image, p)) cleared.insert({topic.id, index});
    });
  });
}

Status MinIsrChanges::add_records(RecordBuffer& records) const {
  std::set<TopicPartition> invalid, cleared;  // a topic's change and the default's may both find a partition
  RecordBuffer clears;
  for (const Change& change : changes_) {
    if (const Elrs elrs = review(change); elrs.must_keep_some) {
      invalid.insert(elrs.invalid.begin(), elrs.invalid.end());
    } else {
      note_subject_to_clear_elr(change, cleared);
      for (size_t i = 0; i < change.clears; ++i)
        clears.add(protocol::ClearElrRecord{.topic_name = change.topic}, 0);
    }
  }
  // `cleared` has no limit: it stands for records that would have none either. A large plan becomes a transaction.
  if (records.size() + clears.size() + invalid.size() > kMaxRecordsPerPlan)
    return fail(
        ErrorCode::kPolicyViolation,
        fmt::format("The eligible leader replicas of {} partitions would change, which is too many for one "
                    "request. Change fewer topics at a time, or wait until more replicas are in sync.",
                    invalid.size()));
  for (const TopicPartition& which : cleared)
    add_cleared_elr(view_.image, which, ClearedLists::kElrAndLastKnownElr, records);
  for (size_t i = 0; i < clears.size(); ++i) records.add_framed(clears[i]);
  for (const TopicPartition& which : invalid)
    if (!cleared.contains(which)) add_cleared_elr(view_.image, which, ClearedLists::kElr, records);
  return {};
}

}  // namespace moldau
