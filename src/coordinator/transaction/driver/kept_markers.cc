#include "coordinator/transaction/driver/kept_markers.h"

#include "protocol/messages/note_markers.h"

namespace moldau {

void KeptMarkers::on_image(std::shared_ptr<const ClusterImage> image) {
  image_ = std::move(image);
  const ConfigValues* stored = image_->configs(kDeletedTopicsResource.type, kDeletedTopicsResource.name);
  const ConfigValues entries = stored ? *stored : ConfigValues();
  if (!controller_ || entries.same_as(std::exchange(entries_, entries))) return;
  notes_.clear();
  for (const DeletionNote& note : kept_topics(*image_)) notes_.emplace(note.name, note);
}

// Markers name topics. Once the transactions from before a deletion have timed out, they are those of a new topic with the name.
std::vector<Uuid> KeptMarkers::topics_for(const NamedPartition& partition, ProducerId producer) const {
  constexpr int64_t kMarkerDelayMs = 300'000;
  const bool is_name_taken = image_->topic(partition.topic) != nullptr;
  std::vector<Uuid> topics;
  for (auto [at, end] = notes_.equal_range(partition.topic); at != end; ++at) {
    const DeletionNote& note = at->second;
    const bool is_over =
        ms_between(note.deleted_ms, lane_.clock().wall_ms()) > max_timeout_ms_ + kMarkerDelayMs;
    if (!(is_name_taken && is_over) && !has_noted_marker(*image_, note.id, producer))
      topics.push_back(note.id);
  }
  return topics;
}

void KeptMarkers::note(std::span<const ports::PartitionMarker> markers,
                       std::move_only_function<void(bool)> done) {
  std::map<std::pair<Uuid, ProducerId>, TransactionMarker> due;
  for (const auto& [partition, marker] : markers)
    for (const Uuid& topic : topics_for(partition, marker.producer.id))
      due.try_emplace({topic, marker.producer.id}, marker);
  ports::Kept<protocol::NoteMarkersRequest> request;
  for (const auto& [key, marker] : due)
    request.message.markers.push_back({key.first, marker.producer.id.value, marker.producer.epoch.value,
                                       marker.commit, marker.coordinator_epoch});
  controller_->submit(
      {.lane = &lane_}, std::move(request),
      lifetime_.guard([done = std::move(done)](
                          const Result<ports::Kept<protocol::NoteMarkersResponse>>& response) mutable {
        done(response && response->message.error_code == 0);
      }));
}

}  // namespace moldau
