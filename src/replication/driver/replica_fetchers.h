// ReplicaFetchers: all partitions that this broker follows, each given to the fetcher of its leader. Owner: the control lane; the
// fetchers live on the partitions' lanes.
#pragma once
#include <map>
#include <memory>
#include <vector>

#include "replication/driver/replica_fetcher.h"

namespace moldau {

class ReplicaFetchers {
 public:
  struct Parts {  // all outlive it
    std::vector<io::Lane*> lanes;
    io::Logger& logger;
    Partitions& partitions;
    ports::PeersPort& peers;
    ReplicaFetchOptions options;
    io::Lane& home;  // the lane that owns this object
  };
  explicit ReplicaFetchers(Parts parts) : p_(std::move(parts)) {}
  ~ReplicaFetchers() { stop(); }

  // Fetches from that broker from now on, wherever it was fetched from before. An order for a leader epoch that is already
  // followed changes only the address.
  void follow(BrokerId leader, const io::Endpoint& at, FollowOrder order);
  void unfollow(const TopicPartition& id);
  // Of this broker's present incarnation, as its fetches tell it.
  void set_broker_epoch(BrokerEpoch epoch);
  // num.replica.fetchers: partitions move to the fetchers that the new number gives them.
  void set_fetchers(int32_t count);
  void stop();
  size_t fetchers() const { return fetchers_.size(); }

 private:
  using Key = std::pair<BrokerId, size_t>;  // leader, and which of its fetchers
  struct Fetcher {
    size_t lane = 0;
    io::Endpoint at;
    size_t followed = 0;
    // Made and used on its lane.
    std::shared_ptr<std::shared_ptr<ReplicaFetcher>> it = std::make_shared<std::shared_ptr<ReplicaFetcher>>();
  };

  struct Followed {
    Key key;
    LeaderEpoch epoch;
  };

  void move(const TopicPartition& id, const Followed& from, const Key& to);
  Key key_of(BrokerId leader, const TopicPartition& id) const;
  Fetcher& fetcher(const Key& key, const io::Endpoint& at);
  template <class Do>
  void at(const Fetcher& fetcher, Do what);
  void stop_one(const Fetcher& fetcher);

  Parts p_;
  BrokerEpoch broker_epoch_{-1};
  std::map<Key, Fetcher> fetchers_;
  std::map<TopicPartition, Followed> followed_;
};

}  // namespace moldau
