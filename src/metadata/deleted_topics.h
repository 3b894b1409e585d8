// The notes of deleted topics. While a topic has one, brokers keep its logs and coordinators its positions, so that it can be
// undeleted. See docs/internals/undelete.md.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/transaction.h"
#include "metadata/cluster_delta.h"
#include "metadata/record_buffer.h"

namespace moldau {

// No node has this id, so no request can change the resource.
inline constexpr ConfigResourceView kDeletedTopicsResource{ConfigType::kBroker, "-6"};
inline constexpr std::string_view kDeletedTopicRetentionKey = "moldau.deleted.topic.retention.ms";
inline constexpr std::string_view kDeleteProtectionKey = "moldau.delete.protection";

struct DeletionNote {
  Uuid id;
  std::string name;
  WallMs deleted_ms = 0, expires_ms = 0;
  // The first leader epoch after an undelete. The note then stays for the topic's leaders.
  LeaderEpoch undeleted_epoch = kNoLeaderEpoch;
};

// What the image had about a topic when it was deleted.
struct KeptMetadata {
  struct Config {
    ConfigResource resource;
    std::string key, value;
  };
  std::vector<Config> configs;
  std::map<PartitionId, PartitionRegistration> partitions;
};

// Whether all nodes know notes. The others would remove a topic's logs and positions.
bool all_nodes_keep_deleted_topics(const ClusterImage& image);
bool changes_deletion_notes(const ClusterDelta& delta);

std::optional<DeletionNote> find_deletion_note(const ClusterImage& image, const Uuid& id);
std::vector<DeletionNote> deletion_notes(const ClusterImage& image);
// Only of a topic that can be undeleted.
std::optional<DeletionNote> find_kept_topic(const ClusterImage& image, const Uuid& id);
std::vector<DeletionNote> kept_topics(const ClusterImage& image);  // the oldest first
Result<KeptMetadata> read_kept_metadata(const ClusterImage& image, const Uuid& id);

// By the first leader epoch after an undelete: the markers that coordinators had for the topic while it was deleted, each producer's
// first. A topic may be deleted again before its leaders have appended them.
using Undeletions = std::map<LeaderEpoch, std::vector<TransactionMarker>>;
Undeletions undeletions_of(const ClusterImage& image, const Uuid& id);
bool has_noted_marker(const ClusterImage& image, const Uuid& id, ProducerId producer);

// ---- for the controller

// `topic` is still in the image. The note replaces an earlier one.
void add_deletion_note(RecordBuffer& records, const ClusterImage& image, const TopicImage& topic,
                       WallMs deleted_ms, WallMs expires_ms);
void add_noted_marker(RecordBuffer& records, const Uuid& id, const TransactionMarker& marker);
void note_undeletion(RecordBuffer& records, const ClusterImage& image, DeletionNote note, LeaderEpoch epoch);
void remove_deletion_note(RecordBuffer& records, const ClusterImage& image, const Uuid& id);

}  // namespace moldau
