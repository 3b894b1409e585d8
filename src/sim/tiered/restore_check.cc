#include "sim/tiered/restore_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "record/batch_walk.h"
#include "sim/cluster/cluster_plan.h"
#include "tiered/object_layout.h"
#include "tiered/restore/restore_plan.h"

namespace moldau::sim {
namespace {

class DirectBucketReader final : public tiered::BucketReader {
 public:
  explicit DirectBucketReader(const S3Bucket& bucket) : bucket_(bucket) {}

  Result<Listing> list(const std::string& prefix) override {
    Listing listing;
    for (const auto& [key, object] : bucket_.objects)
      if (key.starts_with(prefix)) listing[key] = {std::ssize(object.bytes), object.modified_ms};
    return listing;
  }
  Result<std::vector<std::string>> list_folders(const std::string& prefix) override {
    std::set<std::string> folders;
    for (const auto& [key, object] : bucket_.objects)
      if (const size_t slash = key.find('/', prefix.size());
          key.starts_with(prefix) && slash != std::string::npos)
        folders.insert(key.substr(0, slash + 1));
    return std::vector(folders.begin(), folders.end());
  }
  Result<std::vector<std::string>> read(std::span<const Range> ranges) override {
    std::vector<std::string> parts;
    parts.reserve(ranges.size());
    for (const auto& [key, span] : ranges)
      parts.push_back(bucket_.objects.at(key).bytes.substr(static_cast<size_t>(span.position),
                                                           static_cast<size_t>(span.size)));
    return parts;
  }

 private:
  const S3Bucket& bucket_;
};

}  // namespace

std::string find_restore_flaw(const S3Bucket& bucket, const tiered::NamedPartition& partition,
                              const PartitionLedger& ledger, int64_t start, int64_t end) {
  DirectBucketReader reader(bucket);
  auto plan = tiered::plan_restore(reader, kTierKeyPrefix, partition.topic, partition.id.topic_id);
  if (!plan) return plan.error().message;
  tiered::PartitionRestore& restored = plan->partitions[partition.id.partition];
  if (restored.start.value > start || restored.end.value < end)
    return fmt::format("it restores {} to {}, and {} to {} are tiered", restored.start.value,
                       restored.end.value, start, end);
  std::ranges::sort(restored.segments, {}, &tiered::RemoteSegment::start_offset);
  int64_t offset = restored.start.value;
  for (const tiered::RemoteSegment& segment : restored.segments) {
    BatchWalk walk(as_bytes(
        bucket.objects.at(object_key(kTierKeyPrefix, partition, segment, tiered::ObjectKind::kLog)).bytes));
    for (NextBatch next = walk.next(); next.whole(); next = walk.next()) {
      const ShadowBatch batch = shadow_of(next.header());
      const ShadowBatch* committed = ledger.committed_at(offset);
      if (committed ? committed->base == batch.base && committed->epoch == batch.epoch &&
                          committed->crc == batch.crc
                    : ledger.has_lost_records() && batch.base <= offset && offset <= batch.last)
        offset = batch.last + 1;
    }
  }
  return offset < restored.end.value ? fmt::format("its segments lack the committed offset {}", offset) : "";
}

}  // namespace moldau::sim
