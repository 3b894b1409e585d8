// Backup: copies a running cluster into a bucket, and takes points (docs/internals/backup.md). It is a Kafka client.
//
// Invariants
//   WholeTransactions  a point is atomic only if __transaction_state shows that no commit was under way while its ends were read
//   NoSkippedInput     the groups' positions are read before the ends of the topics
//   NoSilentGap        a point names each partition that it lacks records of
#pragma once
#include <functional>

#include "backup/coordinator_logs.h"
#include "backup/take/follower.h"

namespace moldau::backup {

struct PointSummary {
  WallMs time_ms = 0;
  bool is_atomic = false;
  int64_t topics = 0, partitions = 0, groups = 0;
  int64_t offsets = 0;  // between the partitions' starts and ends
  int64_t behind = 0;   // partitions
  int64_t skipped = 0;  // offsets
};
PointSummary summarize(const Point& point);

class Backup final : private Follower::Host {
 public:
  struct Progress {
    int64_t copied_bytes = 0, skipped_offsets = 0;  // by this process
    std::optional<WallMs> newest_point;
  };
  struct Parts {
    client::Cluster& cluster;
    Bucket& bucket;
    mirror::NameFilter topics;
    uint64_t random = 0;
    std::function<WallMs()> wall_ms;
    client::Warn warn;
    std::function<Status()> between_fetches;  // an error interrupts the call
    // Adds the settings and the credentials. They must last until its next call.
    std::function<Status(Point&)> add_settings;
    Duration commit_interval = std::chrono::minutes(1);  // a kill loses at most so much work
  };

  explicit Backup(Parts parts)
      : p_(std::move(parts)), writer_(p_.bucket), follower_(p_.cluster, p_.topics, *this) {}

  // A backup that takes only one point ends no other one.
  Status begin(bool wants_all_topics, bool is_once);
  // These may be repeated after an error, unless that is_final().
  Status catch_up();
  Result<PointSummary> take_point();
  Status commit();
  static bool is_final(const Error& error) {
    return error.code == ErrorCode::kProducerFenced || error.code == ErrorCode::kInconsistentClusterId;
  }

  const Progress& progress() const { return progress_; }
  int64_t offsets_left();

 private:
  struct Cut {
    WallMs time_ms = 0;
    bool is_atomic = false;
  };

  Status checked(Status of_writer);
  Status resume();
  Status follow(Role role);
  void renew_compacted();
  Result<Cut> cut();
  Result<bool> try_cut();
  void hold_commits(bool hold);
  std::vector<const FollowedPartition*> unfinished();
  void add_topics(Point& point, std::map<std::string_view, int32_t>& numbers);
  void add_groups(Point& point, const std::map<std::string_view, int32_t>& numbers);
  void warn_once(const std::string& line);

  int64_t new_chain_id() override { return writer_.new_chain_id(); }
  Status on_batches(FollowedPartition& partition, Offset from, Bytes batches) override;
  void on_new_chain(const FollowedPartition& partition, std::string_view why, int64_t skipped) override;
  Status between_fetches() override;
  WallMs wall_ms() const override { return p_.wall_ms(); }

  const Parts p_;
  Writer writer_;
  Follower follower_;
  std::map<int32_t, GroupLog> group_logs_;  // by partition
  std::map<int32_t, CommitLog> commit_logs_;
  RecordReader reader_{RecordLimits::stored()};
  Progress progress_;
  bool must_resume_ = true;
  bool was_behind_ = false;  // at the last point
  Instant committed_at_;
  std::set<std::string> warned_, warned_before_;  // since the last point, and for it
};

}  // namespace moldau::backup
