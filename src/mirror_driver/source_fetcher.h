// SourceFetcher: fetches partitions of one lane from one broker of the source, as a consumer. It has one request in flight. After an
// error it lets go of the partitions concerned, and its owner looks their leaders up again. Owner: the lane.
//
// Invariants
//   KnownPeer  records count only from a connection on which Metadata has shown the right cluster, topic and leader
#pragma once
#include <set>

#include "mirror_driver/partition_copy.h"
#include "mirror_driver/source/source_link.h"
#include "protocol/messages/fetch.h"
#include "replication/replica_fetch_session.h"

namespace moldau::mirror {

struct FetchRules {
  std::string cluster_id;
  int64_t bytes_per_second = INT64_MAX;
  std::shared_ptr<ReplicationQuota> quota;  // of all lanes
  bool is_restore = false;                  // nothing is fetched
};

class SourceFetcher {
 public:
  SourceFetcher(io::Lane& lane, const FetchRules& rules, BrokerId broker, std::unique_ptr<SourceLink> link)
      : lane_(lane), rules_(rules), broker_(broker), link_(std::move(link)) {}

  void add(PartitionCopy& copy);  // which lives until it is removed
  void remove(const TopicPartition& id);
  bool has(const TopicPartition& id) const { return entries_.contains(id); }
  bool empty() const { return entries_.empty(); }
  void report_contact();
  void release_outdated(const SourceView& view);  // a deposed leader may go on responding

 private:
  struct Entry {
    PartitionCopy* copy = nullptr;
    std::optional<LeaderEpoch> epoch{};  // the source's; nullopt: not identified yet
    int waits = 0;                       // in a row
    bool is_watched = false;             // the source reports each change of its offsets
    std::optional<Instant> fetched_at{};
  };
  struct Topic {
    std::string name;
    Uuid source_id;
  };

  Instant now() const { return lane_.clock().now(); }
  void step();
  void release(TopicPartition id, const std::string& problem);
  bool is_usable(const Error* error);
  void identify();
  void find_compaction(SourceView view);
  void on_view(const SourceView& view, const std::map<Uuid, int64_t>& delete_retention_ms);
  using OnOffsets = std::function<void(const std::map<TopicPartition, Offset>&)>;
  void list_offsets(const std::vector<TopicPartition>& ids, int64_t timestamp, OnOffsets done);
  void find_starts();
  void find_ends();
  void offer(const TopicPartition& id, Entry& entry);
  void park(const TopicPartition& id, Entry& entry);
  void fetch(Duration max_wait);
  void on_fetched(const ports::Replied<protocol::FetchResponse>& reply);
  void take(const TopicPartition& id, const protocol::FetchResponse::PartitionData& data,
            const Buffer& frame);

  io::Lane& lane_;
  const FetchRules& rules_;
  const BrokerId broker_;
  std::unique_ptr<SourceLink> link_;
  std::map<TopicPartition, Entry> entries_;
  std::map<TopicPartition, Instant> parked_;  // outside of the session until then
  std::map<TopicPartition, Offset> out_of_range_;
  std::map<Uuid, Topic> topics_;  // by local id, as the next two return it
  std::map<std::string, Uuid, std::less<>> by_name_;
  std::map<Uuid, Uuid> by_source_id_;
  ReplicaFetchSession session_;
  bool in_flight_ = false, must_identify_ = false, was_throttled_ = false;
  Instant asked_at_, answered_for_, throttled_until_, listed_at_;
  io::Timer timer_;
};

}  // namespace moldau::mirror
