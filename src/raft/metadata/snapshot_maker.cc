#include "raft/metadata/snapshot_maker.h"

#include <algorithm>

#include "base/assert.h"
#include "base/backoff.h"
#include "base/planted_bug.h"
#include "metadata/replay/image_writer.h"

namespace moldau {
namespace {

constexpr Backoff kSnapshotBackoff{std::chrono::seconds(1), std::chrono::minutes(5)};

Status write_snapshot(const ClusterImage& image, SnapshotWriter& writer) {
  Status status;
  write_image(image, [&](const RecordBuffer& records) {
    if (status) status = records.check_encoded();
    if (!status) return;
    std::vector<Bytes> batch;
    for (size_t i = 0; i < records.size(); ++i) batch.push_back(records[i]);
    status = writer.add(batch);
  });
  if (status) status = writer.finish();
  if (!status) writer.discard();
  return status;
}

}  // namespace

SnapshotMaker::SnapshotMaker(io::Runtime& runtime, RaftDriver& raft, MetadataFollower& follower,
                             SnapshotOptions options)
    : runtime_(runtime),
      lane_(runtime.control_lane()),
      raft_(raft),
      follower_(follower),
      options_(options),
      last_(lane_.clock().now()) {}

Status SnapshotMaker::on_snapshot_end(WallMs) {
  bytes_since_ = 0;
  levels_ = follower_.replay().image().features();
  lowered_ = false;
  return {};
}

Status SnapshotMaker::on_commit(const CommittedBatch& batch) {
  if (!batch.records.empty()) bytes_since_ += batch.bytes;
  const ClusterImage& image = follower_.replay().image();
  levels_.for_each(
      [&](const std::string& name, int16_t level) { lowered_ |= image.feature_level(name) < level; });
  levels_ = image.features();
  return {};
}

Status SnapshotMaker::on_commits_delivered() {
  consider();
  return {};
}

bool SnapshotMaker::write_for_repair() {
  if (making_ || retry_timer_) return true;
  const ImageReplay& replay = follower_.replay();
  if (replay.is_whole() && !replay.image().empty())
    make(std::make_shared<const ClusterImage>(replay.image()), "the metadata log is damaged");
  return making_;
}

void SnapshotMaker::consider() {
  ASSERT(lane_.inside());
  if (making_ || retry_timer_ || (bytes_since_ == 0 && !failed_) || !follower_.replay().is_whole()) return;
  if (failed_)
    return make(std::make_shared<const ClusterImage>(follower_.replay().image()), "the last attempt failed");
  if (lowered_) {
    timer_.cancel();
    return make(std::make_shared<const ClusterImage>(follower_.replay().image()),
                "a feature level was lowered");
  }
  const Duration interval = from_ms(options_.max_interval_ms);
  const Instant now = lane_.clock().now();
  const bool enough = bytes_since_ >= options_.max_bytes_between;
  const bool late = options_.max_interval_ms > 0 && now - last_ >= interval;
  if (enough || late) {
    timer_.cancel();
    make(std::make_shared<const ClusterImage>(follower_.replay().image()),
         enough ? std::to_string(bytes_since_) + " bytes were committed since the last one"
                : "metadata.log.max.snapshot.interval.ms has passed");
  } else if (options_.max_interval_ms > 0 && !timer_) {
    timer_ = lane_.at(last_ + interval, [this] {
      timer_.cancel();
      consider();
    });
  }
}

void SnapshotMaker::make(std::shared_ptr<const ClusterImage> image, const std::string& why) {
  last_ = lane_.clock().now();
  bytes_since_ = 0;
  failed_ = lowered_ = false;
  OffsetAndEpoch end = image->end();
  if (is_planted(PlantedBug::kSnapshotOffByOne)) end.offset = end.offset + int64_t{-1};
  std::shared_ptr<SnapshotWriter> writer = raft_.begin_snapshot(end, image->last_timestamp());
  if (!writer) return;
  making_ = true;
  runtime_.logger().info("metadata", "writing snapshot " + snapshot_name(writer->id()) + ": " + why);
  // Not in metadata_pool(): the log's syncs must not wait behind a large snapshot.
  runtime_.pool().call(
      lane_, [image, writer] { return write_snapshot(*image, *writer); },
      lifetime_.guard([this, writer](const Status& written) {
        making_ = false;
        if (!written) return retry_later(snapshot_name(writer->id()), written.error());
        failures_ = 0;
        raft_.complete_snapshot(writer->info());
        consider();  // for what was committed meanwhile
      }));
}

void SnapshotMaker::retry_later(const std::string& name, const Error& error) {
  runtime_.logger().error("metadata", "cannot write snapshot " + name + ": " + error.message);
  failed_ = true;
  retry_timer_ = lane_.after(kSnapshotBackoff.delay(failures_++, lane_.clock().now()), [this] {
    retry_timer_.cancel();
    consider();
  });
}

}  // namespace moldau
