// ReplicaFetcher: fetches for some of the partitions that this broker follows from one other broker: one request at a time,
// in a fetch session. What comes is appended on the partitions' lanes; once all that an answer brought is in the logs, the
// next request tells the leader so. Cutting a log, and asking where the leader's lies, holds up only the one partition.
//
// Nor does a sync hold up a request, if the leader takes synced offsets. Meanwhile, no request waits at the leader, because the next
// one must report the end of the sync at once. The fetcher asks again at that end, or after a short pause.
//
// A request that waits at the leader for something to come holds up partitions that it doesn't name: it is given up for
// one that names all.
//
// Owner: its lane, which the Peer is opened for. What is under way keeps it alive.
#pragma once
#include <absl/container/node_hash_map.h>

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "ports/peer.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"
#include "replication/driver/silent_leaders.h"
#include "replication/driver/sync_reports.h"
#include "replication/follower.h"
#include "replication/partition/partitions.h"
#include "replication/replica_fetch_session.h"

namespace moldau {

struct ReplicaFetchOptions {
  BrokerId self;
  int32_t max_wait_ms = 500;                    // replica.fetch.wait.max.ms
  int32_t min_bytes = 1;                        // replica.fetch.min.bytes
  int32_t max_bytes = 10 << 20;                 // replica.fetch.response.max.bytes
  int32_t partition_bytes = 1 << 20;            // replica.fetch.max.bytes
  int32_t fetchers = 1;                         // num.replica.fetchers, for each leader
  Duration backoff = std::chrono::seconds(1);   // replica.fetch.backoff.ms
  Duration timeout = std::chrono::seconds(30);  // replica.socket.timeout.ms
  std::shared_ptr<ReplicationQuota> quota{};    // of what is fetched; null: none
  // Whether this broker is in the ISR of a partition with slack, where it may be behind the high watermark.
  std::function<bool(const io::Lane&, const TopicPartition&)> in_quorum_isr{};
  // The connection to a leader broke after a fetch had succeeded. Called on the fetcher's lane; may be empty.
  std::function<void(BrokerId leader)> on_leader_lost{};
  std::shared_ptr<SilentLeaders> silent_leaders{};  // may be null
};

struct FollowOrder {
  TopicPartition id;
  std::string topic;
  LeaderEpoch epoch;
  LogPosition position;
  bool in_sync = true;
};

class ReplicaFetcher : public std::enable_shared_from_this<ReplicaFetcher> {
 public:
  // `connect` opens a connection to a broker.
  using Connect = std::function<std::unique_ptr<ports::Peer>(const io::Endpoint& at)>;
  ReplicaFetcher(io::Lane& lane, io::Logger& logger, Partitions& partitions, Connect connect, BrokerId leader,
                 const io::Endpoint& at, std::string name, const ReplicaFetchOptions& options);

  void follow(FollowOrder order);
  void unfollow(const TopicPartition& id);
  void move_to(const io::Endpoint& at);
  void set_broker_epoch(BrokerEpoch epoch) { broker_epoch_ = epoch; }
  size_t followed() const { return partitions_.size(); }
  void stop();

 private:
  struct Followed {
    std::string topic;
    Follower follower;
    std::optional<Offset> leader_high_watermark{};  // as its last answer told
    bool awaits_log_start = false;
    bool watched = false;      // it is in watched_
    bool awaits_sync = false;  // it counts in syncing_
    io::Timer log_start_retry{};
  };
  struct Finished {  // work on a log
    TopicPartition id;
    LeaderEpoch epoch;
    PartitionFollower::Followed outcome;
  };
  struct Batch;  // of one lane's logs
  struct RangeQuestion;
  using Response = ports::Replied<protocol::FetchResponse>;

  Followed* find(const TopicPartition& id);
  void refresh(const TopicPartition& id);
  void refresh(const TopicPartition& id, Followed& followed, Instant now);
  static bool has_caught_up(const Followed& followed);
  bool is_held_back(const TopicPartition& id, const Followed& followed, Instant now) const;
  void look_again();
  void hold_back();
  void wait_no_longer();
  void give_up_request();
  void wake();
  void round();
  int32_t max_wait_ms() const;
  ports::Kept<protocol::FetchRequest> request(const ReplicaFetchSession::Request& wanted) const;
  void on_response(Result<Response> response);
  void take(const TopicPartition& id, const protocol::FetchResponse::PartitionData& data,
            const Response& from, Instant now, std::vector<std::shared_ptr<Batch>>& batches);
  void run(std::shared_ptr<Batch> batch);
  void on_appended(const Batch& batch);
  void apply(const Finished& finished, Instant now);
  void on_worked(const Finished& finished);
  void on_synced(const std::vector<SyncReports::Synced>& reports);
  const std::shared_ptr<SyncReports>& reports_of(size_t lane);
  void round_or_pause();
  void await_log_start(const TopicPartition& id, Followed& followed);
  void on_log_start(const Finished& finished);
  // Runs on the partition's lane; its outcome comes back to `then`.
  using LogWork = std::move_only_function<void(Partition&, PartitionFollower::Done)>;
  void work_on(const TopicPartition& id, LeaderEpoch epoch, LogWork work,
               void (ReplicaFetcher::*then)(const Finished&) = &ReplicaFetcher::on_worked);
  void ask_range(const TopicPartition& id, LeaderEpoch epoch, bool moved_to_tier);
  void ask_end(const std::shared_ptr<RangeQuestion>& question, WallMs which);
  void ask_epoch_before(const std::shared_ptr<RangeQuestion>& question);
  void on_range(const RangeQuestion& question);

  io::Lane& lane_;
  io::Logger& logger_;
  Partitions& all_;
  Connect connect_;
  std::unique_ptr<ports::Peer> leader_;
  BrokerId leader_id_;
  std::string name_;
  ReplicaFetchOptions options_;
  BrokerEpoch broker_epoch_{-1};
  absl::node_hash_map<TopicPartition, Followed> partitions_;  // never iterated
  // Partitions whose place in the session may change without a response: they back off, or are behind and may be throttled.
  std::set<TopicPartition> watched_;
  ReplicaFetchSession session_;
  std::shared_ptr<SilentLeaders::Responses> responses_ = std::make_shared<SilentLeaders::Responses>();
  bool asking_ = false;   // a request is under way
  size_t appending_ = 0;  // batches of its answer that aren't in the logs yet
  std::vector<std::shared_ptr<SyncReports>> sync_reports_;  // by lane
  size_t syncing_ = 0;     // partitions whose next acknowledgement waits for a sync
  Instant last_sync_{};    // when one ended, or when they began to wait
  bool has_news_ = false;  // for the leader, or the leader has more
  io::Timer sync_pause_;
  bool waking_ = false;
  bool connected_ = false;  // the last fetch got a response
  bool failing_ = false;    // said so in the log
  bool stopped_ = false;
  io::Timer pause_;                       // after a request that failed
  io::Timer look_timer_;                  // for the first partition whose back-off ends
  io::Timer patience_;                    // with a request that doesn't name all partitions
  Instant gave_up_{};                     // the last time
  std::optional<Instant> joining_since_;  // when it last began to follow a partition outside the ISR
  size_t questions_ = 0;                  // about the leader's range that have no answer yet
};

}  // namespace moldau
