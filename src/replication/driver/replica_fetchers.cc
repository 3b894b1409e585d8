#include "replication/driver/replica_fetchers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace moldau {

// With at least as many fetchers as lanes, each fetcher serves partitions of its own lane only.
ReplicaFetchers::Key ReplicaFetchers::key_of(BrokerId leader, const TopicPartition& id) const {
  const auto fetchers = static_cast<size_t>(std::max(p_.options.fetchers, 1));
  const size_t lane = p_.partitions.lane_of(id), lanes = p_.lanes.size();
  if (fetchers <= lanes) return {leader, lane % fetchers};
  const size_t fetchers_of_lane = (fetchers - lane + lanes - 1) / lanes;
  const size_t turn = (id.topic_id.low + static_cast<size_t>(id.partition.value)) / lanes;
  return {leader, lane + lanes * (turn % fetchers_of_lane)};
}

template <class Do>
void ReplicaFetchers::at(const Fetcher& fetcher, Do what) {
  p_.lanes[fetcher.lane]->run([it = fetcher.it, what = std::move(what)]() mutable {
    if (*it) what(**it);
  });
}

ReplicaFetchers::Fetcher& ReplicaFetchers::fetcher(const Key& key, const io::Endpoint& at_endpoint) {
  const auto [place, is_new] = fetchers_.try_emplace(key);
  Fetcher& fetcher = place->second;
  if (is_new) {
    const size_t first = p_.options.fetchers > 1 ? 0 : static_cast<size_t>(std::max(key.first.value, 0));
    fetcher.lane = (first + key.second) % p_.lanes.size();
    fetcher.at = at_endpoint;
    std::string name = fmt::format("broker-{}-fetcher-{}", p_.options.self.value, key.second);
    p_.lanes[fetcher.lane]->run([this, it = fetcher.it, leader = key.first, at_endpoint,
                                 name = std::move(name), epoch = broker_epoch_,
                                 lane = p_.lanes[fetcher.lane]] {
      auto connect = [&peers = p_.peers, lane, name](const io::Endpoint& to) {
        return peers.open(*lane, to, {.client_id = name});
      };
      *it = std::make_shared<ReplicaFetcher>(*lane, p_.logger, p_.partitions, std::move(connect), leader,
                                             at_endpoint, name, p_.options);
      (*it)->set_broker_epoch(epoch);
    });
  } else if (fetcher.at != at_endpoint) {
    fetcher.at = at_endpoint;
    at(fetcher, [at_endpoint](ReplicaFetcher& f) { f.move_to(at_endpoint); });
  }
  return fetcher;
}

void ReplicaFetchers::follow(BrokerId leader, const io::Endpoint& at_endpoint, FollowOrder order) {
  const Key key = key_of(leader, order.id);
  if (const auto known = followed_.find(order.id); known != followed_.end()) {
    if (order.epoch == known->second.epoch)
      fetcher(known->second.key, at_endpoint);  // the address may be new
    if (order.epoch <= known->second.epoch) return;
    if (known->second.key != key) unfollow(order.id);
  }
  Fetcher& its = fetcher(key, at_endpoint);
  if (followed_.insert_or_assign(order.id, Followed{key, order.epoch}).second) ++its.followed;
  at(its, [order = std::move(order)](ReplicaFetcher& f) mutable { f.follow(std::move(order)); });
}

void ReplicaFetchers::unfollow(const TopicPartition& id) {
  const auto known = followed_.extract(id);
  if (known.empty()) return;
  const auto its = fetchers_.find(known.mapped().key);
  if (--its->second.followed > 0) return at(its->second, [id](ReplicaFetcher& f) { f.unfollow(id); });
  stop_one(its->second);
  fetchers_.erase(its);
}

void ReplicaFetchers::set_fetchers(int32_t count) {
  if (std::exchange(p_.options.fetchers, count) == count) return;
  for (const auto& [id, followed] : std::map(followed_))
    if (const Key to = key_of(followed.key.first, id); to != followed.key) move(id, followed, to);
}

// The new fetcher starts where the log ends once the old one's work is done. That work reaches the partition's lane
// before the lookup does, because the lookup travels through the old fetcher's lane.
void ReplicaFetchers::move(const TopicPartition& id, const Followed& from, const Key& to) {
  io::Lane& old_lane = *p_.lanes[fetchers_.at(from.key).lane];
  const io::Endpoint leader = fetchers_.at(from.key).at;
  unfollow(id);
  ++fetcher(to, leader).followed;
  followed_[id] = {to, from.epoch};
  const auto resume = [this](const FollowOrder& order) {
    const auto now = followed_.find(order.id);
    if (now == followed_.end() || now->second.epoch != order.epoch) return;
    at(fetchers_.at(now->second.key), [order](ReplicaFetcher& f) { f.follow(order); });
  };
  PartitionLane& lane = p_.partitions.lane(p_.partitions.lane_of(id));
  old_lane.post([&lane, &home = p_.home, id, epoch = from.epoch, resume] {
    lane.lane().post([&lane, &home, id, epoch, resume] {
      const auto partition = lane.find(id);
      if (!partition) return;
      partition->when_back([&home, partition, id, epoch, resume] {
        if (!partition->has_log()) return;
        home.post([resume, order = FollowOrder{id, partition->identity().topic, epoch,
                                               partition->follower().position()}] { resume(order); });
      });
    });
  });
}

void ReplicaFetchers::stop_one(const Fetcher& fetcher) {
  p_.lanes[fetcher.lane]->run([it = fetcher.it] {
    if (*it) (*it)->stop();
    it->reset();
  });
}

void ReplicaFetchers::set_broker_epoch(BrokerEpoch epoch) {
  if (epoch == broker_epoch_) return;
  broker_epoch_ = epoch;
  for (const auto& [key, fetcher] : fetchers_)
    at(fetcher, [epoch](ReplicaFetcher& f) { f.set_broker_epoch(epoch); });
}

void ReplicaFetchers::stop() {
  for (const auto& [key, fetcher] : std::exchange(fetchers_, {})) stop_one(fetcher);
  followed_.clear();
}

}  // namespace moldau
