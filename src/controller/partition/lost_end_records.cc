#include "controller/partition/lost_end_records.h"

#include "config/value.h"
#include "controller/configs/config_records.h"
#include "controller/state/log_end_reports.h"
#include "metadata/lost_ends.h"
#include "metadata/topic_names.h"

namespace moldau {

bool is_unclean_election(const PartitionRegistration& before, const PartitionRegistration& after) {
  if (!after.has_leader() || after.leader == before.leader) return false;
  if (before.awaits_log_ends()) return after.slack == 0;
  // The record that completes a reassignment may add a replica to the ISR and elect it. That replica is not recovering.
  return !before.is_clean_member(after.leader) && after.recovery_state == LeaderRecoveryState::kRecovering;
}

void add_lost_end(const ControllerView& view, const TopicImage& topic, PartitionId index,
                  const PartitionRegistration& elected, RecordBuffer& records) {
  const TopicPartition which{topic.id, index};
  const auto* report = view.log_ends ? view.log_ends->find(view.image, which, elected.leader) : nullptr;
  if (!report || report->clock_ms < 0 || is_internal_topic(topic.name)) return;
  // An empty replica of a tiered topic continues after the uploaded records.
  const std::string* tiered = view.image.config(ConfigType::kTopic, topic.name, "remote.storage.enable");
  if (report->log.end == Offset(0) && tiered && config::parse_boolean(*tiered) == true) return;
  add_config_record(records, kLostEndsResource, LostEnd::key(which),
                    LostEnd{report->log.end, elected.leader_epoch, report->clock_ms}.text());
}

void remove_lost_ends(const ClusterImage& image, const TopicImage& deleted, RecordBuffer& records) {
  if (!has_lost_ends(image)) return;
  deleted.partitions.for_each([&](PartitionId index, const PartitionRegistration& /*partition*/) {
    if (LostEnd::read(image, {deleted.id, index}))
      add_config_record(records, kLostEndsResource, LostEnd::key({deleted.id, index}), std::nullopt);
  });
}

}  // namespace moldau
