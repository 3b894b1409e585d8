// Follower: reads the logs of a cluster as a consumer does, each into its chain, and up to ends that it has listed before.
#pragma once
#include <map>
#include <span>

#include "backup/store/writer.h"
#include "client/topics.h"
#include "config/properties.h"
#include "mirror/settings.h"

namespace moldau::backup {

enum class Role : uint8_t { kData, kOffsets, kTransactions };  // the last two are the coordinators' topics

struct FollowedTopic;

struct FollowedPartition {
  FollowedTopic* topic = nullptr;
  int32_t index = 0;
  BrokerId leader = kNoBroker;
  int32_t leader_epoch = -1;
  Chain chain{};
  std::optional<Offset> target{};  // its end at the last listing; none: the listing has failed
  WallMs listed_ms = 0;
  bool was_restarted = false;  // it has begun a new chain since then
  std::string problem{};       // why the last request for it has failed
  std::optional<Instant> failing_since{};

  std::string text() const;
  bool is_level() const { return target && chain.end >= *target && !chain.needs_check(); }
};

struct FollowedTopic {
  std::string name;
  Uuid id;
  Role role = Role::kData;
  int16_t replication_factor = 0;
  bool has_configs = false;
  config::Properties configs{};  // its own, and those that it gets from the brokers' settings
  int64_t retention_ms = -1;
  int64_t delete_retention_ms = mirror::Synced::kNotCompacted;
  std::vector<FollowedPartition> partitions{};

  bool is_compacted() const { return delete_retention_ms != mirror::Synced::kNotCompacted; }
};

class Follower {
 public:
  class Host {
   public:
    virtual int64_t new_chain_id() = 0;
    // The partition's chain has grown from `from` by these batches.
    virtual Status on_batches(FollowedPartition& partition, Offset from, Bytes batches) = 0;
    virtual void on_new_chain(const FollowedPartition& partition, std::string_view why, int64_t skipped) = 0;
    virtual Status between_fetches() = 0;
    virtual WallMs wall_ms() const = 0;

   protected:
    ~Host() = default;
  };
  using Topics = std::map<std::string, FollowedTopic, std::less<>>;

  Follower(client::Cluster& cluster, mirror::NameFilter filter, Host& host)
      : cluster_(cluster), filter_(std::move(filter)), host_(host) {}

  // Partitions continue these chains, or begin new ones.
  void resume(std::map<PartitionName, Chain> chains);
  // Learns topics and leaders, and the configurations of new topics. Only this adds or removes topics and partitions.
  Status refresh();
  Status read_configs(bool again);
  Status check_all_topics_are_visible();
  // Whether a broker knows of a topic, partition or leader that the last refresh() did not show.
  bool is_outdated();

  // Sets the targets, with one request to each leader.
  void list_ends(Role role);
  void list_starts(
      Role role);  // after list_ends(); it also finds the chains that the source does not continue
  // Until each partition has reached its target, or keeps failing. An error is the host's.
  Status copy(Role role);
  void restart(FollowedPartition& partition, Offset source_start, std::string_view why);

  Topics& topics() { return topics_; }
  std::vector<FollowedPartition*> partitions(Role role);
  const std::vector<BrokerId>& brokers() const { return brokers_; }
  const std::string& cluster_id() const { return cluster_id_; }

 private:
  using Partitions = std::span<FollowedPartition* const>;

  std::optional<Role> role_of(const client::TopicInfo& topic) const;
  Status check_coordinator_topics(const std::vector<client::TopicInfo>& listed);
  void update(const client::TopicInfo& info, Role role, FollowedTopic& topic);
  void update_leaders();
  void note_failure(FollowedPartition& partition, std::string problem, Instant since);
  void list(Partitions partitions, int64_t timestamp,
            const std::function<void(FollowedPartition&, Offset)>& take);
  void list_starts(Partitions partitions);
  Result<bool> fetch(Partitions partitions);
  Result<bool> take(FollowedPartition& partition, const auto& data, const Buffer& frame);

  client::Cluster& cluster_;
  const mirror::NameFilter filter_;
  Host& host_;
  std::string cluster_id_;
  std::vector<BrokerId> brokers_;
  Topics topics_;
  std::map<PartitionName, Chain> resumed_;  // until the next refresh()
};

}  // namespace moldau::backup
