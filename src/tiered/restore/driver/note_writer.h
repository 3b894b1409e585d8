// Stores and removes leader notes. The calls follow the rules of ports::ObjectStore for lanes, callbacks and cancellation.
#pragma once
#include "metadata/cluster_image.h"
#include "ports/object_store.h"
#include "tiered/restore/leader_note.h"

namespace moldau::tiered {

// nullopt: the image lacks the partition.
std::optional<LeaderNote> make_leader_note(const ClusterImage& image, const std::string& cluster_id,
                                           const TopicPartition& id, LeaderEpoch epoch, Offset log_start);

// The note of a later epoch, which may be another cluster's. A leader that finds one deletes nothing.
struct LaterNote {
  std::string key;
  bool stops_uploads = true;  // the store may have records that this leader lacks
  std::string advice() const;
};

// Then removes the notes of earlier epochs, except those that show another cluster's records, and looks for a later one.
[[nodiscard]] ports::ObjectStore::Call write_leader_note(
    ports::ObjectStore& store, std::string_view prefix, const NamedPartition& partition,
    const LeaderNote& note, ports::ObjectStore::Done<std::optional<LaterNote>> done);
[[nodiscard]] ports::ObjectStore::Call remove_leader_notes(ports::ObjectStore& store, std::string_view prefix,
                                                           const NamedPartition& partition,
                                                           ports::ObjectStore::Done<void> done);
[[nodiscard]] ports::ObjectStore::Call remove_topic_notes(ports::ObjectStore& store, std::string_view prefix,
                                                          std::string_view topic, const Uuid& topic_id,
                                                          ports::ObjectStore::Done<void> done);

}  // namespace moldau::tiered
