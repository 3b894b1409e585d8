#include "metadata/deleted_topics.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <algorithm>
#include <tuple>

#include "base/endian.h"
#include "config/value.h"
#include "metadata/defaults.h"
#include "metadata/lost_ends.h"
#include "metadata/peers.h"
#include "protocol/codec.h"
#include "protocol/metadata_record.h"

namespace moldau {
namespace {

constexpr int16_t kFirstLevelWithNotes = 10;
constexpr size_t kNotePieceBytes = 32'000;  // fits the value of a ConfigRecord

// The keys are ID for the note, ID/r/N for the pieces of its records, and ID/m/PRODUCER for its markers.
std::string note_pieces_prefix(const Uuid& id) {
  return id.text() + "/r/";
}

std::string note_markers_prefix(const Uuid& id) {
  return id.text() + "/m/";
}

const ConfigValues* note_entries(const ClusterImage& image) {
  return image.configs(kDeletedTopicsResource.type, kDeletedTopicsResource.name);
}

void each_note_entry(const ClusterImage& image, const std::string& prefix, const auto& visit) {
  if (const ConfigValues* entries = note_entries(image))
    entries->for_each_from(prefix, [&](const std::string& key, const std::string& value) {
      if (!key.starts_with(prefix)) return false;
      visit(key, value);
      return true;
    });
}

protocol::ConfigRecord note_config_record(ConfigResourceView resource, std::string_view key,
                                          std::optional<std::string_view> value) {
  return {.resource_type = static_cast<int8_t>(resource.type),
          .resource_name = resource.name,
          .name = key,
          .value = value};
}

void set_note_entry(RecordBuffer& records, std::string_view key, std::optional<std::string_view> value) {
  records.add(note_config_record(kDeletedTopicsResource, key, value), 0);
}

void remove_note_entries(RecordBuffer& records, const ClusterImage& image, const std::string& prefix) {
  each_note_entry(image, prefix, [&](const std::string& key, const std::string& /*value*/) {
    set_note_entry(records, key, std::nullopt);
  });
}

void set_note(RecordBuffer& records, const DeletionNote& note) {
  set_note_entry(
      records, note.id.text(),
      fmt::format("{},{},{},{}", note.name, note.deleted_ms, note.expires_ms, note.undeleted_epoch.value));
}

int64_t note_number(const std::vector<std::string_view>& fields, size_t index) {
  return index < fields.size() ? config::parse_integer(fields[index]).value_or(0) : 0;
}

DeletionNote parse_note(const Uuid& id, const std::string& value) {
  const std::vector<std::string_view> fields = config::split_list(value);
  return {id, std::string(fields.empty() ? "" : fields.front()), note_number(fields, 1),
          note_number(fields, 2), LeaderEpoch(static_cast<int32_t>(note_number(fields, 3)))};
}

bool can_be_undeleted(const ClusterImage& image, const DeletionNote& note) {
  // A recovery of the metadata may have brought the topic back from its logs.
  return note.undeleted_epoch == kNoLeaderEpoch && !image.topic(note.id);
}

// The records that would bring the topic's metadata back.
RecordBuffer records_of_topic(const ClusterImage& image, const TopicImage& topic) {
  RecordBuffer records;
  const auto copy = [&](ConfigResourceView resource, const std::string& key) {
    if (const std::string* value = image.config(resource.type, resource.name, key))
      records.add(note_config_record(resource, key, *value), 0);
  };
  if (const ConfigValues* configs = image.configs(ConfigType::kTopic, topic.name))
    configs->for_each([&](const std::string& key, const std::string& /*value*/) {
      copy({ConfigType::kTopic, topic.name}, key);
    });
  copy(kReplicaGoalsResource, topic.id.text());
  topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
    if (has_lost_ends(image)) copy(kLostEndsResource, LostEnd::key({topic.id, index}));
    records.add(partition.to_record(topic.id, index), image.metadata_version().partition_record);
  });
  return records;
}

std::string earlier_markers_prefix(const Uuid& id) {
  return id.text() + "/e/";
}

TransactionMarker noted_marker_of(const std::string& key, const std::string& value) {
  const std::vector<std::string_view> fields = config::split_list(value);
  const ProducerId producer(config::parse_integer(key.substr(key.rfind('/') + 1)).value_or(-1));
  return {.producer = {producer, ProducerEpoch(static_cast<int16_t>(note_number(fields, 0)))},
          .commit = note_number(fields, 1) != 0,
          .coordinator_epoch = static_cast<int32_t>(note_number(fields, 2))};
}

}  // namespace

bool all_nodes_keep_deleted_topics(const ClusterImage& image) {
  bool all = image.controllers().size() > 0;
  const auto check = [&](BrokerId /*id*/, const auto& node) {
    all = all && runs_moldau_from(node.features, kFirstLevelWithNotes);
  };
  image.controllers().for_each(check);
  image.brokers().for_each(check);
  return all;
}

bool changes_deletion_notes(const ClusterDelta& delta) {
  return delta.configs.contains({kDeletedTopicsResource.type, std::string(kDeletedTopicsResource.name)});
}

std::optional<DeletionNote> find_deletion_note(const ClusterImage& image, const Uuid& id) {
  const ConfigValues* entries = note_entries(image);
  const std::string* value = entries ? entries->find(id.text()) : nullptr;
  return value ? std::optional(parse_note(id, *value)) : std::nullopt;
}

std::vector<DeletionNote> deletion_notes(const ClusterImage& image) {
  std::vector<DeletionNote> notes;
  each_note_entry(image, "", [&](const std::string& key, const std::string& value) {
    if (const auto id = key.contains('/') ? std::nullopt : Uuid::parse(key))
      notes.push_back(parse_note(*id, value));
  });
  return notes;
}

std::optional<DeletionNote> find_kept_topic(const ClusterImage& image, const Uuid& id) {
  auto note = find_deletion_note(image, id);
  return note && can_be_undeleted(image, *note) ? note : std::nullopt;
}

std::vector<DeletionNote> kept_topics(const ClusterImage& image) {
  std::vector<DeletionNote> notes = deletion_notes(image);
  std::erase_if(notes, [&](const DeletionNote& note) { return !can_be_undeleted(image, note); });
  std::ranges::sort(notes, {}, [](const DeletionNote& note) { return std::tie(note.deleted_ms, note.id); });
  return notes;
}

Result<KeptMetadata> read_kept_metadata(const ClusterImage& image, const Uuid& id) {
  std::string text, bytes;
  each_note_entry(image, note_pieces_prefix(id),
                  [&](const std::string& /*key*/, const std::string& piece) { text += piece; });
  const auto damaged = [&] {
    return fail(ErrorCode::kCorruptMessage, "The note of the deleted topic " + id.text() + " is damaged.");
  };
  if (!absl::Base64Unescape(text, &bytes)) return damaged();
  KeptMetadata kept;
  for (Bytes rest = as_bytes(bytes); !rest.empty();) {
    const size_t size = rest.size() < sizeof(uint32_t) ? SIZE_MAX : load_be<uint32_t>(rest.data());
    if (size == SIZE_MAX || size > rest.size() - sizeof(uint32_t)) return damaged();
    const auto decoded = protocol::decode_metadata_record(rest.subspan(sizeof(uint32_t), size));
    if (!decoded) return damaged();
    rest = rest.subspan(sizeof(uint32_t) + size);
    if (const auto* partition = std::get_if<protocol::PartitionRecord>(&decoded->record))
      kept.partitions[PartitionId(partition->partition_id)] = PartitionRegistration::from_record(*partition);
    if (const auto* config = std::get_if<protocol::ConfigRecord>(&decoded->record))
      kept.configs.push_back(
          {{static_cast<ConfigType>(config->resource_type), std::string(config->resource_name)},
           std::string(config->name),
           std::string(config->value.value_or(""))});
  }
  if (kept.partitions.empty()) return damaged();
  return kept;
}

Undeletions undeletions_of(const ClusterImage& image, const Uuid& id) {
  Undeletions all;
  const auto note = find_deletion_note(image, id);
  if (!note) return all;
  const std::string prefix = earlier_markers_prefix(id);
  each_note_entry(image, prefix, [&](const std::string& key, const std::string& value) {
    const auto epoch = config::parse_integer(key.substr(prefix.size(), key.rfind('/') - prefix.size()));
    all[LeaderEpoch(static_cast<int32_t>(epoch.value_or(-1)))].push_back(noted_marker_of(key, value));
  });
  std::vector<TransactionMarker>& latest = all[note->undeleted_epoch];
  each_note_entry(image, note_markers_prefix(id), [&](const std::string& key, const std::string& value) {
    latest.push_back(noted_marker_of(key, value));
  });
  return all;
}

bool has_noted_marker(const ClusterImage& image, const Uuid& id, ProducerId producer) {
  const ConfigValues* entries = note_entries(image);
  return entries && entries->contains(note_markers_prefix(id) + std::to_string(producer.value));
}

void add_deletion_note(RecordBuffer& records, const ClusterImage& image, const TopicImage& topic,
                       WallMs deleted_ms, WallMs expires_ms) {
  const std::string markers = note_markers_prefix(topic.id);
  if (const auto earlier = find_deletion_note(image, topic.id))
    each_note_entry(image, markers, [&](const std::string& key, const std::string& value) {
      set_note_entry(records,
                     fmt::format("{}{}/{}", earlier_markers_prefix(topic.id), earlier->undeleted_epoch.value,
                                 key.substr(markers.size())),
                     value);
    });
  remove_note_entries(records, image, markers);
  remove_note_entries(records, image, note_pieces_prefix(topic.id));
  set_note(records, {topic.id, topic.name, deleted_ms, expires_ms});
  const RecordBuffer kept = records_of_topic(image, topic);
  protocol::Encoder bytes;
  for (size_t i = 0; i < kept.size(); ++i) bytes.bytes_field(false, kept[i]);
  const std::string text = absl::Base64Escape(std::string(as_text(bytes.view())));
  for (size_t at = 0; at < text.size(); at += kNotePieceBytes)
    set_note_entry(records, fmt::format("{}{:06}", note_pieces_prefix(topic.id), at / kNotePieceBytes),
                   std::string_view(text).substr(at, kNotePieceBytes));
}

void add_noted_marker(RecordBuffer& records, const Uuid& id, const TransactionMarker& marker) {
  set_note_entry(
      records, note_markers_prefix(id) + std::to_string(marker.producer.id.value),
      fmt::format("{},{},{}", marker.producer.epoch.value, marker.commit ? 1 : 0, marker.coordinator_epoch));
}

void note_undeletion(RecordBuffer& records, const ClusterImage& image, DeletionNote note, LeaderEpoch epoch) {
  remove_note_entries(records, image, note_pieces_prefix(note.id));
  note.undeleted_epoch = epoch;
  set_note(records, note);
}

void remove_deletion_note(RecordBuffer& records, const ClusterImage& image, const Uuid& id) {
  remove_note_entries(records, image, id.text());
}

}  // namespace moldau
