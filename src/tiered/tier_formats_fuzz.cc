// Arbitrary bytes as a manifest, a key, custom metadata, a compressed chunk and a record. What is accepted can be used and written again.
#include <cstdlib>
#include <fstream>

#include "base/assert.h"
#include "tiered/catalog_state.h"
#include "tiered/manifest.h"
#include "tiered/object_layout.h"
#include "tiered/testdata/samples.h"

namespace {

using namespace moldau;
using namespace moldau::tiered;

void check_segment(const tiered::NamedPartition& partition, const RemoteSegment& segment) {
  ASSERT(
      decode_segment_record(as_bytes(encode_segment_record({"t", partition.id}, segment))).value().segment ==
      segment);
  SegmentTable table;
  table.put(samples::in_state(segment, SegmentState::kCopyFinished));
  ASSERT(table.covers(segment) && segment.is_within(segment.epochs, segment.next_offset()));
  ASSERT(table.highest_offset(segment.epochs, segment.next_offset()).has_value() ==
         table.first_covered(segment.epochs, Offset(0)).has_value());
}

void check_manifest(const Manifest& manifest, Bytes indexes) {
  if (manifest.log_bytes > 0) ASSERT(manifest.stored_chunk(manifest.chunk_count() - 1).size > 0);
  for (size_t kind = 0; kind < kIndexKinds; ++kind)
    if (const auto index = slice_index(manifest, static_cast<IndexKind>(kind), indexes))
      ASSERT(index->data() + index->size() <= indexes.data() + indexes.size());
  if (!manifest.segment) return;
  check_segment(manifest.partition, *manifest.segment);
  const std::string text = write_manifest(manifest.partition, *manifest.segment, manifest.chunk_bytes,
                                          {0, 0, 0, 0, manifest.index(IndexKind::kTransaction).size});
  ASSERT(parse_manifest(text).value().segment == manifest.segment);
}

}  // namespace

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  if (*argc != 3 || std::string_view((*argv)[1]) != "--write-seeds") return 0;
  using namespace samples;
  int number = 0;
  for (const std::string& seed : {kLogKey, kPlainManifest, kZstdManifest, kStartedRecord, kFinishedRecord})
    std::ofstream(std::string((*argv)[2]) + "/seed" + std::to_string(++number)) << seed;
  std::exit(0);
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const Bytes bytes(data, size);
  if (const auto manifest = parse_manifest(as_text(bytes))) check_manifest(*manifest, bytes);
  if (const auto record = decode_segment_record(bytes);
      record && record->kind == SegmentRecord::Kind::kSegment)
    check_segment(record->partition, record->segment);
  if (const auto key = parse_object_key("pre/", as_text(bytes)))
    ASSERT(as_text(bytes).starts_with(partition_key_prefix("pre/", key->partition)));
  const CustomMetadata custom = decode_custom_metadata(as_text(bytes));
  ASSERT(decode_custom_metadata(encode_custom_metadata(custom)) == custom);
  std::array<uint8_t, 16> original{};
  (void)decompress_chunk(bytes, original);
  return 0;
}
