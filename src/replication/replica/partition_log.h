// PartitionLog: the LogOwner of a partition. It applies the topic's flush settings, and reports a full or broken disk to the host.
// Owner: the partition's lane. The invariants P1 to P11 of this folder are in replication/partition/partition.h.
#pragma once
#include <algorithm>

#include "log/owner/log_owner.h"
#include "replication/replica/partition_host.h"
#include "replication/uncommitted_bytes.h"

namespace moldau {

namespace mirror {
struct TopicMark;
}

// What a topic's configuration means for its partitions.
struct TopicOptions {
  LogOptions log;
  ProduceRules rules;                // but for the request and the moment
  int32_t min_insync_replicas = 1;   // or kMinIsrByReplicas
  int32_t quorum_required_acks = 0;  // 0: off
  bool quorum_acks_opt_in = false;
  bool unclean_leader_election = false;
  std::shared_ptr<const mirror::TopicMark> mirror = nullptr;  // null: no mirror has made the topic
  std::shared_ptr<const SchemaRules> schemas = nullptr;       // null: records are not validated
};

class PartitionLog : public LogOwner {
 public:
  struct Identity {
    TopicPartition id;
    std::string topic;  // its name
    std::string text() const { return topic + "-" + std::to_string(id.partition.value); }
  };

  PartitionLog(PartitionHost& host, Identity identity, const TopicOptions& options,
               std::unique_ptr<Log> opened, std::function<void(const Status&)> on_flushed);

  PartitionHost& host() const { return host_; }
  const Identity& identity() const { return identity_; }
  std::string name() const { return identity_.text(); }
  const TopicOptions& options() const { return options_; }
  void set_options(const TopicOptions& options);
  void use_directory();  // takes the pool and the shared syncs of the log directory that the log is in now

  bool has_log() const { return attached() && !truncating() && !repairing(); }
  bool truncating() const { return held_for(Purpose::kTruncation); }  // P4
  bool unavailable() const { return retiring() || truncating(); }     // requests are refused
  bool moving() const { return held_for(Purpose::kMove); }
  bool repairing() const { return held_for(Purpose::kRepair); }  // P11
  bool paused() const { return moving() || repairing(); }        // P9
  void when_resumed(io::Task task) { paused() ? when_open(std::move(task)) : task(); }
  bool must_flush_first() const {
    return log().unflushed() >= std::max<int64_t>(options_.log.flush_messages, 1);
  }

  // Call after every append to the log, as the leader or as a follower.
  void note_append(const Result<AppendResult>& appended);
  void append_failed(const Error& error);
  // False if the disk is too full for this use, which then counts as a failed append.
  bool claim_space(io::SpaceUse use);
  bool lacks_disk_space() const { return lacks_disk_space_; }  // at its last append
  void report_broken(const Error& error) const;
  UncommittedBytes& uncommitted() { return uncommitted_; }

  // If the first segment files are gone and no replica has their records, consumers get those from here on.
  Offset lost_head_end() const { return lost_head_end_; }
  void set_lost_head_end(Offset end) { lost_head_end_ = end; }

  // ---- tiered storage
  ports::EpochStarts epoch_starts() const;
  // The leader epochs do not reach back to the log start offset: their file was lost, or is newer than the checkpoint.
  bool lacks_history() const;
  // The first offset from `from` on that the remote tier lacks. nullopt: unknown.
  std::optional<Offset> uploaded_end(Offset from) const;
  // A follower that is short of disk space waits for the uploads up to this offset.
  Offset requested_upload() const { return requested_upload_; }
  void on_upload_request(Offset last);
  void note_tier_event() const {
    if (options_.log.may_be_remote() && host_.on_tier_event) host_.on_tier_event(identity_.id);
  }

 private:
  PartitionHost& host_;
  Identity identity_;
  TopicOptions options_;
  UncommittedBytes uncommitted_;
  Offset requested_upload_{-1};
  Offset lost_head_end_{0};
  bool lacks_disk_space_ = false;
};

}  // namespace moldau
