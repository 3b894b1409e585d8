// KeptMarkers: a transaction may be open in the kept logs of a deleted topic, which no marker can reach. So its marker goes into
// the topic's note first, and a leader appends it after an undelete (docs/internals/undelete.md). Owner: one lane.
#pragma once
#include <map>
#include <memory>
#include <span>

#include "io/lifetime.h"
#include "metadata/deleted_topics.h"
#include "ports/controller.h"
#include "ports/transactions.h"

namespace moldau {

class KeptMarkers {
 public:
  // `controller` may be null: then nothing is noted.
  KeptMarkers(io::Lane& lane, ports::ControllerPort* controller, int32_t max_timeout_ms)
      : lane_(lane), controller_(controller), max_timeout_ms_(max_timeout_ms) {}

  void on_image(std::shared_ptr<const ClusterImage> image);
  void close() { lifetime_.end(); }

  bool is_due(const NamedPartition& partition, ProducerId producer) const {
    return !notes_.empty() && !topics_for(partition, producer).empty();
  }
  // `done` says whether the notes have the markers.
  void note(std::span<const ports::PartitionMarker> markers, std::move_only_function<void(bool)> done);

 private:
  std::vector<Uuid> topics_for(const NamedPartition& partition, ProducerId producer) const;

  io::Lane& lane_;
  ports::ControllerPort* const controller_;
  const int32_t max_timeout_ms_;
  std::shared_ptr<const ClusterImage> image_;
  ConfigValues entries_;                                         // that notes_ was read from
  std::multimap<std::string, DeletionNote, std::less<>> notes_;  // by name
  io::Lifetime lifetime_;
};

}  // namespace moldau
