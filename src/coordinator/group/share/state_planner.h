// StatePlanner: creates, resets and deletes the state that the share coordinators keep for one shard's share groups.
//
// A change has three steps. resume() or a begin function plans records that announce it. Once they are committed, the driver sends the change to
// the share coordinators. finish() plans the records of the result. The driver runs one change of a group at a time.
//
// Invariants
//   SG1  A partition is listed in StatePartitions before its state is created, and until its state is deleted.
//   SG2  Only initialized partitions are assigned. Only an offset reset initializes one of them again.
//   SG3  Each initialization has a committed epoch above all earlier ones of the group, which fences their delayed requests.
//   SG4  A deletion has no epoch. While a request of one may still arrive, the group initializes nothing.
#pragma once
#include "coordinator/common/deadline_queue.h"
#include "coordinator/group/share/share_group_options.h"
#include "coordinator/group/share/share_records.h"
#include "metadata/cluster_delta.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/delete_share_group_offsets.h"

namespace moldau::share_group {

struct StateChange {
  enum class Kind : uint8_t { kInitialize, kReset, kDelete };
  Kind kind = Kind::kInitialize;
  int32_t state_epoch = 0;
  Assignment partitions;              // empty: the change is complete without finish()
  std::vector<Offset> start_offsets;  // one for each partition, unless it is a deletion
  Assignment named;                   // by a reset; its other partitions are only initialized
};

struct PlannedChange {
  Effects effects;
  StateChange change;
};

struct ChangeResult {
  std::map<TopicPartition, ErrorCode> failed;

  // The error of the topic's first failed partition, or NONE.
  ErrorCode error_of(const Uuid& topic) const;
  // These complete the response of a begin().
  void add_errors(protocol::AlterShareGroupOffsetsResponse& response) const;
  void add_errors(protocol::DeleteShareGroupOffsetsResponse& response) const;
};

class StatePlanner {
 public:
  // `image` is the kind's, which replaces it before on_image().
  StatePlanner(GroupMap& groups, const std::shared_ptr<const ClusterImage>& image, const Options& options)
      : groups_(groups), image_(image), max_retry_ms_(options.initialize_retry_interval_ms) {}

  void loaded(Instant now);
  void on_image(const ClusterDelta& delta);

  // ---- work that no request waits for: initializing partitions, unfinished deletions and deleted topics
  void schedule(const std::string& group) { due_.set(group, Instant()); }
  std::optional<Instant> next_deadline() const { return due_.next(); }
  // The driver calls resume() for the group, unless a change of it is running.
  std::optional<std::string> take_due(Instant now) { return due_.take_due(now); }
  PlannedChange resume(const std::string& group, Instant now);

  // ---- requests. The response's views point into the request
  Result<PlannedChange> begin(const protocol::AlterShareGroupOffsetsRequest& request,
                              protocol::AlterShareGroupOffsetsResponse& response, Instant now);
  Result<PlannedChange> begin(const protocol::DeleteShareGroupOffsetsRequest& request,
                              protocol::DeleteShareGroupOffsetsResponse& response, Instant now);
  Result<PlannedChange> begin_group_deletion(std::string_view group);

  // A member has joined since the reset began, and would get its finished records again.
  bool is_too_late(const std::string& group, const StateChange& change) const;
  // A share coordinator has the epoch `found`, and would refuse the change or take it for a repetition. This gives it a higher one.
  Effects exceed_epoch(const std::string& group, StateChange& change, int32_t found);
  Effects finish(const std::string& group, const StateChange& change, const ChangeResult& result,
                 Instant now);

 private:
  PlannedChange plan_initialization(Draft& draft, StateChange change) const;
  PlannedChange plan_deletion(Draft& draft, std::vector<Uuid> topics) const;
  void retry_later(const std::string& group, Instant now);
  void hold(const std::string& group, Instant now);
  bool is_held(const std::string& group, Instant now);

  GroupMap& groups_;
  const std::shared_ptr<const ClusterImage>& image_;
  const int32_t max_retry_ms_;
  DeadlineQueue<std::string> due_;
  DeadlineQueue<std::string> holds_;  // SG4; they outlive the deletion of their group
};

}  // namespace moldau::share_group
