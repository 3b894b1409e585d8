#include "tiered/manifest.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "base/json/json.h"
#include "base/reader.h"
#include "protocol/base64.h"
#include "record/decompressor.h"

namespace moldau::tiered {
namespace {

constexpr std::array<const char*, kIndexKinds> kManifestIndexNames = {
    "offset", "timestamp", "producerSnapshot", "leaderEpoch", "transaction"};

std::unexpected<Error> bad_manifest_field(std::string_view name) {
  return fail(ErrorCode::kCorruptMessage, fmt::format("the manifest's field {} is missing or invalid", name));
}

template <class T>
Result<T> manifest_number(const json::Value* object, std::string_view name, T least) {
  const auto number = json::as_integer<T>(json::find(object, name));
  if (!number || *number < least) return bad_manifest_field(name);
  return *number;
}

Result<Uuid> manifest_uuid(const json::Value* object, std::string_view name) {
  const auto id = Uuid::parse(json::as_string(json::find(object, name)).value_or(""));
  if (!id) return bad_manifest_field(name);
  return *id;
}

// The list is: the count; if that is above 1, a base, a width, and each size but the last as a difference of that width; the last size.
std::optional<std::vector<int64_t>> decode_chunk_ends(std::string_view base64, int64_t count) {
  const auto compressed = protocol::parse_base64(base64);
  if (!compressed) return std::nullopt;
  const auto list =
      Decompressor().whole(Codec::kZstd, as_bytes(*compressed), static_cast<size_t>(count) * 4 + 16);
  if (!list) return std::nullopt;
  Reader in(as_bytes(*list));
  if (in.i32() != count) return std::nullopt;
  const int64_t base = count > 1 ? in.u32() : 0;
  const size_t width = count > 1 ? in.u8() : 1;
  if (width < 1 || width > 4) return std::nullopt;
  std::vector<int64_t> ends;
  for (int64_t chunk = 1, end = 0; chunk <= count && in.ok(); ++chunk) {
    int64_t size = 0;
    for (const uint8_t byte : in.bytes(chunk < count ? width : 4)) size = size << 8 | byte;
    end += chunk < count ? base + size : size;
    ends.push_back(end);
  }
  return in.ok() ? std::optional(std::move(ends)) : std::nullopt;
}

Status parse_chunk_index(const json::Value* index, Manifest& manifest) {
  constexpr int64_t kMaxListedChunks = 1 << 20;
  TRY_ASSIGN(manifest.chunk_bytes, manifest_number(index, "originalChunkSize", 1));
  TRY_ASSIGN(manifest.log_bytes, manifest_number(index, "originalFileSize", 0));
  if (json::as_string(json::find(index, "type")) != (manifest.compressed ? "variable" : "fixed"))
    return bad_manifest_field("type");
  if (!manifest.compressed) return {};
  if (manifest.chunk_count() > kMaxListedChunks) return bad_manifest_field("originalChunkSize");
  auto ends = decode_chunk_ends(json::as_string(json::find(index, "transformedChunks")).value_or(""),
                                manifest.chunk_count());
  if (!ends) return bad_manifest_field("transformedChunks");
  manifest.chunk_ends = *std::move(ends);
  for (int64_t chunk = 0; chunk < manifest.chunk_count(); ++chunk) {
    const int64_t stored = manifest.stored_chunk(chunk).size, original = manifest.original_chunk(chunk).size;
    if (stored == 0 || stored > original + original / 8 + 1024)
      return bad_manifest_field("transformedChunks");
  }
  return {};
}

Status parse_index_spans(const json::Value* indexes, Manifest& manifest) {
  for (size_t kind = 0; kind < kIndexKinds; ++kind) {
    const json::Value* span = json::find(indexes, kManifestIndexNames[kind]);
    if (!span) return bad_manifest_field(kManifestIndexNames[kind]);
    if (span->is_null() && static_cast<IndexKind>(kind) == IndexKind::kTransaction) continue;
    TRY_ASSIGN(manifest.indexes[kind].position, manifest_number(span, "position", 0));
    TRY_ASSIGN(manifest.indexes[kind].size, manifest_number(span, "size", 0));
  }
  return {};
}

Status parse_manifest_segment(const json::Value* metadata, Manifest& manifest) {
  const json::Value* id = json::find(metadata, "remoteLogSegmentId");
  const json::Value* by_id = json::find(id, "topicIdPartition");
  const json::Value* by_name = json::find(by_id, "topicPartition");
  manifest.partition.topic = json::as_string(json::find(by_name, "topic")).value_or("");
  if (manifest.partition.topic.empty()) return bad_manifest_field("topic");
  TRY_ASSIGN(manifest.partition.id.topic_id, manifest_uuid(by_id, "topicId"));
  TRY_ASSIGN(manifest.partition.id.partition.value, manifest_number(by_name, "partition", 0));

  RemoteSegment& segment = manifest.segment.emplace();
  TRY_ASSIGN(segment.id, manifest_uuid(id, "id"));
  TRY_ASSIGN(segment.start_offset.value, manifest_number<int64_t>(metadata, "startOffset", 0));
  TRY_ASSIGN(segment.end_offset.value, manifest_number(metadata, "endOffset", segment.start_offset.value));
  TRY_ASSIGN(segment.max_timestamp, manifest_number(metadata, "maxTimestampMs", INT64_MIN));
  TRY_ASSIGN(segment.event_timestamp, manifest_number(metadata, "eventTimestampMs", INT64_MIN));
  TRY_ASSIGN(segment.broker.value, manifest_number(metadata, "brokerId", -1));
  segment.size_bytes = manifest.log_bytes;
  segment.state = SegmentState::kCopyFinished;
  segment.txn_index_empty = manifest.index(IndexKind::kTransaction).size == 0;
  const json::Value* epochs = json::find(metadata, "segmentLeaderEpochs");
  if (!epochs || !epochs->is_object()) return bad_manifest_field("segmentLeaderEpochs");
  for (const auto& member : epochs->get_object()) {
    const auto start = json::as_integer<int64_t>(&member.value());
    int32_t epoch = 0;
    if (!start || !absl::SimpleAtoi(std::string(member.key()), &epoch))
      return bad_manifest_field("segmentLeaderEpochs");
    segment.epochs.push_back({LeaderEpoch(epoch), Offset(*start)});
  }
  std::ranges::sort(segment.epochs, {}, &EpochEntry::epoch);
  if (!segment.is_valid()) return bad_manifest_field("segmentLeaderEpochs");
  return {};
}

json::Object manifest_segment(const NamedPartition& partition, const RemoteSegment& segment) {
  json::Object epochs;
  for (const EpochEntry& entry : segment.epochs)
    epochs[std::to_string(entry.epoch.value)] = entry.start.value;
  const json::Object by_name{{"topic", partition.topic}, {"partition", partition.id.partition.value}};
  const json::Object by_id{{"topicId", partition.id.topic_id.text()}, {"topicPartition", by_name}};
  const json::Object id{{"topicIdPartition", by_id}, {"id", segment.id.text()}};
  return {{"remoteLogSegmentId", id},
          {"startOffset", segment.start_offset.value},
          {"endOffset", segment.end_offset.value},
          {"maxTimestampMs", segment.max_timestamp},
          {"brokerId", segment.broker.value},
          {"eventTimestampMs", segment.event_timestamp},
          {"segmentLeaderEpochs", epochs},
          {"txnIdxEmpty", segment.txn_index_empty}};
}

}  // namespace

int64_t Manifest::indexes_bytes() const {
  int64_t end = 0;
  for (const ObjectSpan& span : indexes) end = std::max(end, span.position + span.size);
  return end;
}

int64_t Manifest::chunk_count() const {
  return (int64_t{log_bytes} + chunk_bytes - 1) / chunk_bytes;
}

ObjectSpan Manifest::original_chunk(int64_t chunk) const {
  ASSERT(chunk >= 0 && chunk < chunk_count(), "the segment has this chunk");
  const int64_t position = chunk * chunk_bytes;
  return {position, std::min<int64_t>(chunk_bytes, log_bytes - position)};
}

ObjectSpan Manifest::stored_chunk(int64_t chunk) const {
  const ObjectSpan original = original_chunk(chunk);
  if (!compressed) return original;
  const auto at = static_cast<size_t>(chunk);
  const int64_t position = at == 0 ? 0 : chunk_ends[at - 1];
  return {position, chunk_ends[at] - position};
}

std::string write_manifest(const NamedPartition& partition, const RemoteSegment& segment, int32_t chunk_bytes,
                           const std::array<int64_t, kIndexKinds>& index_sizes) {
  json::Object indexes;
  int64_t position = 0;
  for (size_t kind = 0; kind < kIndexKinds; ++kind) {
    json::Value& span = indexes[kManifestIndexNames[kind]];
    if (index_sizes[kind] > 0 || static_cast<IndexKind>(kind) != IndexKind::kTransaction)
      span = json::Object{{"position", position}, {"size", index_sizes[kind]}};
    position += index_sizes[kind];
  }
  const json::Object chunks{{"type", "fixed"},
                            {"originalChunkSize", chunk_bytes},
                            {"originalFileSize", segment.size_bytes},
                            {"transformedChunkSize", chunk_bytes},
                            {"finalTransformedChunkSize", (segment.size_bytes - 1) % chunk_bytes + 1}};
  return json::serialize(json::Object{{"version", "1"},
                                      {"chunkIndex", chunks},
                                      {"segmentIndexes", indexes},
                                      {"compression", false},
                                      {"remoteLogSegmentMetadata", manifest_segment(partition, segment)}});
}

Result<Manifest> parse_manifest(std::string_view text) {
  if (std::ssize(text) > kMaxManifestBytes)
    return fail(ErrorCode::kCorruptMessage, "the manifest is too large");
  const auto parsed = json::parse(text);
  if (!parsed)
    return fail(ErrorCode::kCorruptMessage, "the manifest is not valid JSON: " + parsed.error().message);
  const json::Value* root = &*parsed;
  const auto version = json::as_string(json::find(root, "version"));
  if (!version) return bad_manifest_field("version");
  if (*version != "1")
    return fail(ErrorCode::kUnsupportedForMessageFormat,
                "the manifest has another version than 1, which Moldau cannot read");
  if (const json::Value* encryption = json::find(root, "encryption"); encryption && !encryption->is_null())
    return fail(ErrorCode::kUnsupportedForMessageFormat,
                "the segment was encrypted by Aiven's plugin (rsm.config.encryption.enabled), which Moldau "
                "does not support. Read it through an Apache Kafka broker");
  const json::Value* compression = json::find(root, "compression");
  if (!compression || !compression->is_bool()) return bad_manifest_field("compression");

  Manifest manifest;
  manifest.compressed = compression->get_bool();
  TRY(parse_chunk_index(json::find(root, "chunkIndex"), manifest));
  TRY(parse_index_spans(json::find(root, "segmentIndexes"), manifest));
  if (const json::Value* metadata = json::find(root, "remoteLogSegmentMetadata");
      metadata && !metadata->is_null())
    TRY(parse_manifest_segment(metadata, manifest));
  return manifest;
}

Result<Bytes> slice_index(const Manifest& manifest, IndexKind kind, Bytes indexes) {
  if (std::ssize(indexes) < manifest.indexes_bytes())
    return fail(ErrorCode::kCorruptMessage,
                fmt::format("the indexes have {} bytes, but the manifest lists {}", indexes.size(),
                            manifest.indexes_bytes()));
  const ObjectSpan& span = manifest.index(kind);
  return indexes.subspan(static_cast<size_t>(span.position), static_cast<size_t>(span.size));
}

Status decompress_chunk(Bytes stored, MutableBytes original) {
  Decompressor zstd;
  zstd.open(Codec::kZstd, stored);
  std::array<uint8_t, 1> excess{};
  while (true) {
    const auto count = zstd.read(original.empty() ? MutableBytes(excess) : original);
    if (!count)
      return fail(ErrorCode::kCorruptMessage, "a compressed chunk is damaged: " + count.error().message);
    if ((*count == 0) != original.empty())
      return fail(ErrorCode::kCorruptMessage, "a compressed chunk has another size than the manifest lists");
    if (*count == 0) return {};
    original = original.subspan(*count);
  }
}

}  // namespace moldau::tiered
