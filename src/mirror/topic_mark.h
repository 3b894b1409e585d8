// TopicMark: the state of a mirrored topic. It is stored in the topic's configuration, so it is deleted and backed up with the topic.
#pragma once
#include <algorithm>
#include <optional>
#include <string>

#include "metadata/cluster_image.h"
#include "mirror/synced.h"

namespace moldau::mirror {

enum class State : uint8_t { kMirroring, kPaused, kStopping, kStopped };
inline constexpr std::string_view kFailed = "FAILED";  // only partitions have this state
inline constexpr std::string_view kLostStop =
    "the topic was stopped, but the metadata has lost that. Run `moldau mirror stop`";
inline constexpr std::string_view kSourceDeleted = "the source's topic was deleted";
inline constexpr std::string_view kRestorePrefix = "backup-restore-";  // of the mirrors of restores
std::string_view state_name(State state);

struct Seal {
  Offset stop;        // the first offset that was not copied
  Offset last;        // of the last control batch
  LeaderEpoch epoch;  // likewise

  // The first local write appends it.
  static Seal deferred(Offset stop) { return {stop, stop, kNoLeaderEpoch}; }
  bool operator==(const Seal&) const = default;
  int32_t aborted() const { return last == stop ? 0 : static_cast<int32_t>(last - stop - 1); }
  std::string text() const;
};

enum class PartitionKey : uint8_t { kFailure, kSeal, kSynced, kDivergence };
std::string key_of(PartitionKey key, PartitionId partition);

// Leaves room for the source's elections while it is mirrored.
inline LeaderEpoch base_epoch_above(int32_t source_epoch) {
  return LeaderEpoch(std::max(source_epoch, 0) + 1'000'000);
}

struct TopicMark {
  static std::optional<TopicMark> read(const ClusterImage& image, std::string_view topic);
  static TopicMark parse(const std::string& text);  // without `configs`
  std::string text() const;                         // the value of kMirrorKey

  // A follower of a tiered log asks for the end of the epoch before the first one.
  bool is_source_epoch(LeaderEpoch epoch) const { return epoch.value < base_epoch.value - 1; }
  bool is_ending() const { return state >= State::kStopping; }
  std::string_view failure(PartitionId partition) const;     // empty: none
  std::string_view divergence(PartitionId partition) const;  // see Continuity
  std::optional<Seal> seal(PartitionId partition) const;
  Synced synced(PartitionId partition) const;

  std::string mirror;
  State state = State::kMirroring;
  Uuid source_id{};           // zero: the source has no topic ids
  LeaderEpoch base_epoch{0};  // of new partitions
  int64_t generation = 0;     // rises with each command, so that earlier failures do not count
  WallMs since_ms = 0;        // when the topic was created; in kStopped, when it stopped
  ConfigValues configs{};
};

// Calls `visit(topic, mark)` in the order of the names. An empty `mirror` selects all.
void for_each_topic(const ClusterImage& image, std::string_view mirror, const auto& visit) {
  if (image.feature_level(kMirrorFeature) == 0) return;
  image.topic_ids().for_each([&](const std::string& name, const Uuid& id) {
    const auto mark = TopicMark::read(image, name);
    if (mark && (mirror.empty() || mark->mirror == mirror)) visit(*image.topic(id), *mark);
  });
}

// POLICY_VIOLATION.
Error read_only_error(std::string_view topic, const TopicMark& mark);

}  // namespace moldau::mirror
