// SnapshotMaker: writes snapshots of the metadata, so that the log can be cut and a start needn't replay all of it. The last
// subscriber: what it sees is committed and applied. Owner: the control lane; the writing runs in the pool, on the immutable image.
//
// When: metadata.log.max.record.bytes.between.snapshots were committed since the last one, or
// metadata.log.max.snapshot.interval.ms have passed and anything was committed, or a feature level was lowered: a
// node that lacks the higher level must not have to replay it. A snapshot that failed is retried after 1 s, doubled up to 5 minutes.
#pragma once
#include <memory>
#include <string>

#include "io/lifetime.h"
#include "io/runtime.h"
#include "raft/driver/raft_driver.h"
#include "raft/metadata/metadata_follower.h"

namespace moldau {

struct SnapshotOptions {
  int64_t max_bytes_between = 20971520;  // metadata.log.max.record.bytes.between.snapshots
  int64_t max_interval_ms = 3600000;     // metadata.log.max.snapshot.interval.ms; 0: not by time
};

class SnapshotMaker final : public RaftListener {
 public:
  SnapshotMaker(io::Runtime& runtime, RaftDriver& raft, MetadataFollower& follower, SnapshotOptions options);

  // For MetadataRepair. False: the metadata allows no snapshot now.
  bool write_for_repair();

  // RaftListener, after the follower
  Status on_snapshot_end(WallMs last_timestamp) override;
  Status on_commit(const CommittedBatch& batch) override;
  Status on_commits_delivered() override;

 private:
  void consider();
  void make(std::shared_ptr<const ClusterImage> image, const std::string& why);
  void retry_later(const std::string& name, const Error& error);

  io::Runtime& runtime_;
  io::Lane& lane_;
  RaftDriver& raft_;
  MetadataFollower& follower_;
  SnapshotOptions options_;
  int64_t bytes_since_ = 0;
  FeatureLevels levels_;  // after the last batch
  bool lowered_ = false;  // since the last snapshot
  Instant last_;
  bool making_ = false;
  bool failed_ = false;
  int failures_ = 0;
  io::Timer timer_;
  io::Timer retry_timer_;
  io::Lifetime lifetime_;
};

}  // namespace moldau
