// The keys of a segment's objects, as Aiven's plugin for Kafka has them:
//   <prefix><topic>-<topic id>/<partition>/<start offset, 20 digits>-<segment id>.{log,indexes,rsm-manifest}
// Upload them in that order. A segment with a manifest is complete.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "tiered/remote_segment.h"

namespace moldau::tiered {

enum class ObjectKind { kLog, kIndexes, kManifest };

// A prefix or key in the segment's custom metadata takes precedence.
std::string object_key(std::string_view prefix, const NamedPartition& partition, const RemoteSegment& segment,
                       ObjectKind kind);
// These end with a slash.
std::string topic_key_prefix(std::string_view prefix, std::string_view topic, const Uuid& topic_id);
std::string partition_key_prefix(std::string_view prefix, const NamedPartition& partition);

// A key without its prefix and suffix.
std::string segment_path(const NamedPartition& partition, const RemoteSegment& segment);

struct CustomMetadata {
  std::optional<int64_t> remote_size{};  // of all three objects
  std::optional<std::string> prefix{};
  std::optional<std::string> key{};  // as segment_path()
  bool operator==(const CustomMetadata&) const = default;
};
std::string encode_custom_metadata(const CustomMetadata& fields);
// Bytes in another format have no fields.
CustomMetadata decode_custom_metadata(std::string_view bytes);

struct ParsedObjectKey {
  NamedPartition partition;
  Offset start_offset;
  Uuid segment_id;
  ObjectKind kind = ObjectKind::kLog;
};
// nullopt: not the key of a segment's object under this prefix.
std::optional<ParsedObjectKey> parse_object_key(std::string_view prefix, std::string_view key);

}  // namespace moldau::tiered
