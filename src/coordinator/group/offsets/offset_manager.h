// OffsetManager: the committed offsets of one shard: their requests, and their expiry (KIP-211), which also removes empty groups.
// Owner: the GroupShard.
#pragma once
#include "coordinator/group/common/effects.h"
#include "coordinator/group/common/group_map.h"
#include "coordinator/group/offsets/offset_record.h"
#include "coordinator/group/offsets/offset_store.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/offset_fetch.h"

namespace moldau {

struct OffsetOptions {
  int32_t metadata_max_length = 4096;              // offset.metadata.max.bytes; in UTF-16 units, as in Kafka
  int64_t retention_ms = int64_t{10080} * 60'000;  // offsets.retention.minutes
  Duration check_interval = std::chrono::minutes(10);  // offsets.retention.check.interval.ms
};

// Whether the topic of a committed offset no longer exists. The id is zero if the offset's record has none.
using IsTopicDeleted = std::function<bool(std::string_view name, const Uuid& id)>;

class OffsetManager {
 public:
  OffsetManager(const GroupMap& groups, const OffsetStore& offsets, const OffsetOptions& options)
      : groups_(groups), offsets_(offsets), options_(options) {}

  Result<CommitPermit> permit_commit(std::string_view group, const Committer& committer) const;
  Outcome<protocol::OffsetCommitResponse> commit(const protocol::OffsetCommitRequest& request,
                                                 const Result<CommitPermit>& permit, int16_t version,
                                                 Moment now, const std::vector<Uuid>& deleted_topics) const;
  // Stores the offsets of a mirror's source, each at most at its entry in `ends`. The response lists only the partitions that keep
  // another offset, because the group has members or commits of its own.
  Outcome<protocol::OffsetCommitResponse> copy(const protocol::OffsetCommitRequest& request,
                                               const std::map<TopicPartition, Offset>& ends,
                                               WallMs now_ms) const;
  // Topics with names, and ids where the client gave them. The result points into the request and `arena`.
  protocol::OffsetFetchResponse::OffsetFetchResponseGroup fetch(
      const protocol::OffsetFetchRequest::OffsetFetchRequestGroup& request, bool require_stable,
      Arena& arena) const;
  Outcome<protocol::OffsetDeleteResponse> delete_offsets(const protocol::OffsetDeleteRequest& request,
                                                         const GroupClient& client = {}) const;
  Effects forget_topics(const IsTopicDeleted& is_deleted) const;
  // Removes all offsets of the group, also those of open transactions.
  void add_tombstones(std::string_view group, std::vector<GroupRecord>& records) const;

  void schedule_expiry(Instant now) { next_check_ = now + options_.check_interval; }
  std::optional<Instant> next_deadline() const { return next_check_; }
  Effects expire(Moment now);
  void set_expiry_paused(bool paused) { expiry_paused_ = paused; }

 private:
  bool expire_group_offsets(const Group& group, WallMs now, std::vector<GroupRecord>& records);
  WallMs unsubscribed_since(const std::string& group, const std::string& topic, WallMs last_change);

  const GroupMap& groups_;
  const OffsetStore& offsets_;
  const OffsetOptions options_;
  std::optional<Instant> next_check_;
  bool expiry_paused_ = false;
  std::string expired_up_to_;  // the group with which the running check continues
  // The results of unsubscribed_since(), by group and topic.
  std::map<std::pair<std::string, std::string>, WallMs> previous_check_, current_check_;
};

}  // namespace moldau
