#include "tiered/object_layout.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <array>

#include "base/reader.h"
#include "base/writer.h"

namespace moldau::tiered {
namespace {

constexpr std::array<std::string_view, 3> kObjectSuffixes = {".log", ".indexes", ".rsm-manifest"};
enum CustomMetadataTag : uint32_t { kRemoteSizeTag = 0, kObjectPrefixTag = 1, kObjectKeyTag = 2 };

}  // namespace

std::string topic_key_prefix(std::string_view prefix, std::string_view topic, const Uuid& topic_id) {
  return fmt::format("{}{}-{}/", prefix, topic, topic_id.text());
}

std::string partition_key_prefix(std::string_view prefix, const NamedPartition& partition) {
  return fmt::format("{}{}/", topic_key_prefix(prefix, partition.topic, partition.id.topic_id),
                     partition.id.partition.value);
}

std::string segment_path(const NamedPartition& partition, const RemoteSegment& segment) {
  return fmt::format("{}{:020}-{}", partition_key_prefix("", partition), segment.start_offset.value,
                     segment.id.text());
}

std::string object_key(std::string_view prefix, const NamedPartition& partition, const RemoteSegment& segment,
                       ObjectKind kind) {
  const CustomMetadata custom = decode_custom_metadata(segment.custom_metadata);
  if (custom.prefix) prefix = *custom.prefix;
  return fmt::format("{}{}{}", prefix, custom.key.value_or(segment_path(partition, segment)),
                     kObjectSuffixes[static_cast<size_t>(kind)]);
}

std::string encode_custom_metadata(const CustomMetadata& fields) {
  std::vector<std::pair<uint32_t, Writer>> tagged;
  const auto add_text = [&](uint32_t tag, const std::string& text) {
    Writer& value = tagged.emplace_back(tag, Writer()).second;
    value.uvarint(static_cast<uint32_t>(text.size()) + 1);
    value.text(text);
  };
  if (fields.remote_size) tagged.emplace_back(kRemoteSizeTag, Writer()).second.varlong(*fields.remote_size);
  if (fields.prefix) add_text(kObjectPrefixTag, *fields.prefix);
  if (fields.key) add_text(kObjectKeyTag, *fields.key);
  if (tagged.empty()) return {};
  Writer out;
  out.uvarint(static_cast<uint32_t>(tagged.size()));
  for (const auto& [tag, value] : tagged) {
    out.uvarint(tag);
    out.uvarint(static_cast<uint32_t>(value.size()));
    out.bytes(value.view());
  }
  return out.take();
}

CustomMetadata decode_custom_metadata(std::string_view bytes) {
  CustomMetadata fields;
  Reader in(as_bytes(bytes));
  for (uint32_t left = in.uvarint(); left > 0; --left) {
    const uint32_t tag = in.uvarint();
    Reader value(in.bytes(in.uvarint()));
    if (tag == kRemoteSizeTag) fields.remote_size = value.varlong();
    if (tag == kObjectPrefixTag) fields.prefix = value.text(value.uvarint() - 1);
    if (tag == kObjectKeyTag) fields.key = value.text(value.uvarint() - 1);
    if (!in.ok() || !value.ok()) return {};
  }
  return fields;
}

std::optional<ParsedObjectKey> parse_object_key(std::string_view prefix, std::string_view key) {
  constexpr size_t kIdLength = 22, kOffsetDigits = 20;
  if (!key.starts_with(prefix)) return std::nullopt;
  key.remove_prefix(prefix.size());
  const size_t first = key.find('/'), last = key.rfind('/');
  if (first == last || first <= kIdLength + 1) return std::nullopt;
  const std::string_view name = key.substr(last + 1);
  if (name.size() <= kOffsetDigits) return std::nullopt;

  NamedPartition partition{std::string(key.substr(0, first - kIdLength - 1)), {}};
  partition.id.topic_id = Uuid::parse(key.substr(first - kIdLength, kIdLength)).value_or(Uuid{});
  RemoteSegment segment;
  segment.id = Uuid::parse(name.substr(kOffsetDigits + 1, kIdLength)).value_or(Uuid{});
  if (!absl::SimpleAtoi(std::string(key.substr(first + 1, last - first - 1)),
                        &partition.id.partition.value) ||
      !absl::SimpleAtoi(std::string(name.substr(0, kOffsetDigits)), &segment.start_offset.value) ||
      partition.id.partition.value < 0 || segment.start_offset.value < 0)
    return std::nullopt;
  // Writing the key again checks everything else.
  for (const ObjectKind kind : {ObjectKind::kLog, ObjectKind::kIndexes, ObjectKind::kManifest})
    if (key == object_key("", partition, segment, kind))
      return ParsedObjectKey{partition, segment.start_offset, segment.id, kind};
  return std::nullopt;
}

}  // namespace moldau::tiered
