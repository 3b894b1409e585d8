#include "coordinator/group/offsets/kept_offsets.h"

#include <algorithm>
#include <iterator>

#include "coordinator/group/offsets/offset_record.h"
#include "metadata/backup/cleanup_pause.h"
#include "metadata/deleted_topics.h"

namespace moldau {
namespace {

class TopicFates {
 public:
  struct Fate {
    enum class Kind : uint8_t { kStay, kSetAside, kBringBack, kRemove };
    Kind kind = Kind::kStay;
    Uuid id{};
    std::string new_name{};
  };

  TopicFates(const ClusterImage& image, const ClusterImage* before) : image_(image), before_(before) {}

  // `id` is zero if the offset's record has none.
  const Fate& of(std::string_view name, const Uuid& id) {
    if (!last_ || last_->first != name || last_->second != id) {
      last_.emplace(name, id);
      fate_ = holds_kept_offsets(name) ? of_kept(id) : of_named(name, id);
    }
    return fate_;
  }

 private:
  using enum Fate::Kind;

  Fate of_kept(const Uuid& id) const {
    if (const TopicImage* topic = image_.topic(id)) return {kBringBack, id, topic->name};
    return {find_kept_topic(image_, id) || pauses_cleanup(image_) ? kStay : kRemove};
  }

  Fate of_named(std::string_view name, Uuid id) const {
    const TopicImage* named = image_.topic(name);
    const TopicImage* earlier = before_ ? before_->topic(name) : nullptr;
    if (id.is_zero()) id = earlier ? earlier->id : named ? named->id : last_deleted(name);
    if (find_kept_topic(image_, id)) return {kSetAside, id, std::string(kKeptOffsetsPrefix) + id.text()};
    return {};
  }

  Uuid last_deleted(std::string_view name) const {
    Uuid id;
    for (const DeletionNote& note : kept_topics(image_))
      if (note.name == name) id = note.id;
    return id;
  }

  const ClusterImage& image_;
  const ClusterImage* before_;
  std::optional<std::pair<std::string, Uuid>> last_;  // a topic's offsets nearly always have the same id
  Fate fate_;
};

using TopicFate = TopicFates::Fate;

GroupRecord moved_offset(std::string_view group, int32_t partition, const CommittedOffset& offset,
                         const TopicFate& fate) {
  return offset_record(group, fate.new_name, partition,
                       {.offset = offset.offset,
                        .leader_epoch = offset.leader_epoch,
                        .metadata = offset.metadata,
                        .commit_timestamp = offset.committed_ms,
                        .expire_timestamp = offset.expires_ms,
                        .topic_id = fate.id,
                        .copied = offset.copied});
}

// The records may be cut anywhere, so each copy precedes its tombstone. What returns to a name follows what leaves it.
void move_offsets_of_group(const std::string& group, const OffsetStore& offsets, TopicFates& fates,
                           KeptOffsetsPlan& plan) {
  using enum TopicFate::Kind;
  std::vector<GroupRecord> returning;
  for (const auto& [topic, partitions] : *offsets.of_group(group)) {
    for (const auto& [partition, offset] : partitions.all()) {
      const TopicFate& fate = fates.of(topic, offset.topic_id);
      if (fate.kind == kStay) continue;
      std::vector<GroupRecord>& out = fate.kind == kBringBack ? returning : plan.effects.records;
      // After an interrupted plan, the group may have committed there since.
      const CommittedOffset* present =
          fate.kind == kBringBack ? offsets.find(group, fate.new_name, partition) : nullptr;
      if (fate.kind != kRemove && !(present && present->topic_id == fate.id))
        out.push_back(moved_offset(group, partition, offset, fate));
      // A tombstone would also remove the offset of an open transaction, which belongs to the kept position if it commits.
      if (!offsets.is_pending(group, topic, partition))
        out.push_back(offset_tombstone(group, topic, partition));
      if (fate.kind == kBringBack) plan.restored.emplace(group, fate.new_name);
    }
  }
  std::ranges::move(returning, std::back_inserter(plan.effects.records));
}

}  // namespace

KeptOffsetsPlan move_kept_offsets(const OffsetStore& offsets, const ClusterImage& image,
                                  const ClusterImage* before) {
  KeptOffsetsPlan plan;
  plan.effects.atomic = false;
  plan.effects.replay = true;
  TopicFates fates(image, before);
  offsets.each_pending_offset([&](std::string_view /*group*/, std::string_view topic, int32_t /*partition*/,
                                  const CommittedOffset& offset) {
    plan.awaits_transactions |= fates.of(topic, offset.topic_id).kind == TopicFate::Kind::kSetAside;
  });
  for (const auto& [group, topics] : offsets.groups()) move_offsets_of_group(group, offsets, fates, plan);
  return plan;
}

}  // namespace moldau
