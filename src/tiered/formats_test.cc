#include <absl/strings/str_replace.h>
#include <gtest/gtest.h>

#include "record/compressor.h"
#include "tiered/manifest.h"
#include "tiered/object_layout.h"
#include "tiered/segment_records.h"
#include "tiered/testdata/samples.h"

namespace moldau::tiered::samples {
namespace {

TEST(SegmentRecordsTest, HaveKafkasBytes) {
  const Manifest manifest = parse_manifest(kPlainManifest).value();
  const RemoteSegment started = in_state(*manifest.segment, SegmentState::kCopyStarted);
  EXPECT_EQ(encode_segment_record(manifest.partition, started), kStartedRecord);
  EXPECT_EQ(decode_segment_record(as_bytes(kStartedRecord)).value().segment, started);

  RemoteSegment finished = *manifest.segment;
  finished.event_timestamp += 178;
  finished.custom_metadata =
      encode_custom_metadata({16061, "pre/", segment_path(manifest.partition, finished)});
  EXPECT_EQ(encode_update_record(manifest.partition, finished), kFinishedRecord);
  for (size_t size = 0; size < kStartedRecord.size(); ++size)
    EXPECT_FALSE(decode_segment_record(as_bytes(kStartedRecord).first(size))) << size;
}

TEST(SegmentRecordsTest, UseKafkasPartitioner) {
  TopicPartition id = parse_manifest(kZstdManifest).value().partition.id;
  EXPECT_EQ(catalog_partition_for(id, 3).value, 1);
  for (const int32_t expected : {42, 30, 14, 1}) {
    EXPECT_EQ(catalog_partition_for(id, 50).value, expected);
    ++id.partition;
  }
}

TEST(ObjectLayoutTest, CustomMetadataOverridesThePrefix) {
  const SegmentRecord record = decode_segment_record(as_bytes(kFinishedRecord)).value();
  EXPECT_EQ(object_key("other/", {"renamed", {}}, record.segment, ObjectKind::kLog), kLogKey);
  EXPECT_EQ(decode_custom_metadata("another plugin's"), CustomMetadata());
}

TEST(ObjectLayoutTest, ParsesOnlyKeysOfSegments) {
  const Manifest manifest = parse_manifest(kPlainManifest).value();
  const ParsedObjectKey parsed = parse_object_key("pre/", kLogKey).value();
  EXPECT_EQ(parsed.partition, manifest.partition);
  EXPECT_EQ(parsed.segment_id, manifest.segment->id);
  EXPECT_FALSE(parse_object_key("", kLogKey));
  EXPECT_FALSE(parse_object_key("pre/", kLogKey + ".tmp"));
  for (size_t size = 0; size < kLogKey.size(); ++size)
    EXPECT_FALSE(parse_object_key("pre/", kLogKey.substr(0, size)));
}

TEST(ManifestTest, HasThePluginsText) {
  const Manifest manifest = parse_manifest(kPlainManifest).value();
  EXPECT_EQ(write_manifest(manifest.partition, *manifest.segment, 4096, {16, 24, 56, 8, 34}), kPlainManifest);
  const std::string whole_chunks =
      write_manifest(manifest.partition, segment(1, 0, 9), 50, {0, 12, 10, 8, 0});
  EXPECT_TRUE(whole_chunks.contains(R"("finalTransformedChunkSize":50)"));
  EXPECT_TRUE(whole_chunks.contains(R"("transaction":null)"));

  const std::string indexes = std::string(96, 'x') + "0\n1\n0 0\n" + std::string(34, 'x');
  EXPECT_EQ(as_text(slice_index(manifest, IndexKind::kLeaderEpoch, as_bytes(indexes)).value()),
            "0\n1\n0 0\n");
  EXPECT_FALSE(slice_index(manifest, IndexKind::kTransaction, as_bytes(indexes).first(137)));
}

TEST(ManifestTest, LocatesCompressedChunks) {
  const Manifest manifest = parse_manifest(kZstdManifest).value();
  ASSERT_EQ(manifest.chunk_count(), 4);
  EXPECT_EQ(manifest.stored_chunk(1), (ObjectSpan{2209, 2247}));
  EXPECT_EQ(manifest.original_chunk(3), (ObjectSpan{12288, 530}));
  EXPECT_EQ(manifest.chunk_ends.back(), 6996);
}

TEST(ManifestTest, ChunkMustHaveItsListedSize) {
  std::string stored;
  Compressor zstd;
  zstd.open(Codec::kZstd, std::nullopt, stored);
  zstd.write(as_bytes("hello"));
  zstd.finish();
  for (const size_t size : {4U, 6U})
    EXPECT_FALSE(decompress_chunk(as_bytes(stored), Buffer::allocate(size).span()));
  const Buffer original = Buffer::allocate(5);
  ASSERT_TRUE(decompress_chunk(as_bytes(stored), original.span()));
  EXPECT_EQ(as_text(original), "hello");
}

TEST(ManifestTest, RefusalsNameTheCause) {
  const auto refusal = [](const char* from, const char* to) {
    const auto parsed = parse_manifest(absl::StrReplaceAll(kZstdManifest, {{from, to}}));
    return parsed ? std::string() : parsed.error().message;
  };
  EXPECT_TRUE(refusal("true", R"(true,"encryption":{"aad":"AA=="})").contains("encrypted"));
  EXPECT_TRUE(refusal(R"("1")", R"("2")").contains("version"));
  EXPECT_TRUE(refusal("4096", "0").contains("originalChunkSize"));
  EXPECT_TRUE(refusal("12818", "22818").contains("transformedChunks"));
  EXPECT_TRUE(refusal(":34", ":-1").contains("size"));
  EXPECT_TRUE(refusal(R"({"0":0})", "{}").contains("segmentLeaderEpochs"));
}

}  // namespace
}  // namespace moldau::tiered::samples
