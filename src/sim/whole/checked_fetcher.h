// CheckedFetcher: a consumer that fetches a changing set of partitions from one broker at a time, and has FetchChecker check every
// response. It keeps an incremental session, or repeats full fetches on its connection as librdkafka does. Between requests it adds,
// drops and seeks partitions, changes its limits and isolation level, and reconnects. It takes partitions, epochs and offsets from
// ReplicaTimelines instead of asking for them.
// Owner: one lane of a client node.
#pragma once
#include <map>
#include <vector>

#include "protocol/messages/fetch.h"
#include "sim/clients/cluster_client.h"
#include "sim/cluster/cluster_world.h"
#include "sim/invariants/fetch_checker.h"

namespace moldau::sim {

class CheckedFetcher final : public ClusterClient {
 public:
  CheckedFetcher(ClientWorld& world, ClusterWorld& cluster, bool uses_session);

 private:
  struct Assigned {
    PartitionName name;
    Uuid topic_id;
    int64_t offset = 0;
    int32_t leader_epoch = -1;
    int32_t max_bytes = 0;
    bool changed = true;  // since the last request
  };

  void on_ready() override;
  void on_lost() override { session_epoch_ = 0; }  // a response may be lost, so the session is replaced

  void next();
  void vary();
  void draw_limits();
  void add_partition();
  void drop_partition(size_t index);
  void seek(Assigned& partition);
  const ReplicaState& replica(const PartitionName& name);

  void fetch();
  protocol::FetchRequest build_request() const;
  void on_response(const protocol::FetchResponse& response);
  void read_results(const protocol::FetchResponse& response);
  void advance();
  void pause(Duration how_long);
  bool by_topic_id() const { return version_ >= 13; }

  ClusterWorld& cluster_;
  ReplicaTimelines& timelines_;
  FetchChecker checker_;
  const bool uses_session_;
  const uint64_t change_percent_;  // of the requests

  ClusterWorld::Node* broker_ = nullptr;
  int16_t version_ = 0;
  int32_t session_id_ = 0;
  int32_t session_epoch_ = 0;
  std::vector<Assigned> assigned_;
  std::vector<Assigned> dropped_;  // since the last request
  bool rotates_ = false;
  int32_t max_bytes_ = 0;
  ObservedFetch fetch_;  // the settings of the next request, or the one in flight
};

}  // namespace moldau::sim
