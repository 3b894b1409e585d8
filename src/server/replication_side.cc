#include "server/replication_side.h"

#include <utility>

#include "config/value.h"
#include "metadata/defaults.h"
#include "ports/configs.h"
#include "replication/driver/image_brokers.h"

namespace moldau::server {
namespace {

ReplicaFetchOptions fetch_options(const NodeOptions& options) {
  const auto number = [&](std::string_view key) { return static_cast<int32_t>(options.integer(key)); };
  const auto time = [&](std::string_view key) { return from_ms(options.integer(key)); };
  ReplicaFetchOptions out;
  out.self = options.node_id;
  out.max_wait_ms = number("replica.fetch.wait.max.ms");
  out.min_bytes = number("replica.fetch.min.bytes");
  out.max_bytes = number("replica.fetch.response.max.bytes");
  out.partition_bytes = number("replica.fetch.max.bytes");
  out.fetchers = number("num.replica.fetchers");
  out.backoff = time("replica.fetch.backoff.ms");
  out.timeout = time("replica.socket.timeout.ms");
  return out;
}

}  // namespace

ReplicationSide::ReplicationSide(Parts parts) : p_(std::move(parts)) {
  const auto windows = static_cast<int>(p_.options.integer("replication.quota.window.num"));
  const auto window =
      from_seconds(static_cast<double>(p_.options.integer("replication.quota.window.size.seconds")));
  leader_quota_ = std::make_shared<ReplicationQuota>(windows, window);
  follower_quota_ = std::make_shared<ReplicationQuota>(windows, window);
  ReplicaFetchOptions fetching = fetch_options(p_.options);
  fetching.quota = follower_quota_;
  fetching.silent_leaders = silent_leaders_;
  if (p_.options.boolean("broker.crash.detection.enable")) fetching.on_leader_lost = p_.on_leader_lost;
  fetching.in_quorum_isr = [&images = p_.images, self = p_.options.node_id](const io::Lane& lane,
                                                                            const TopicPartition& id) {
    const PartitionRegistration* partition = images.current(lane).partition(id);
    return partition && partition->slack > 0 && partition->isr.contains(self);
  };
  io::Lane& home = p_.runtime.control_lane();
  sender_ = std::make_unique<AlterPartitionSender>(AlterPartitionSender::Parts{
      home, p_.runtime.logger(), p_.partitions, p_.controller, p_.options.node_id, p_.broker_epoch});
  const auto lanes = p_.runtime.lanes();
  fetchers_ = std::make_unique<ReplicaFetchers>(
      ReplicaFetchers::Parts{std::vector<io::Lane*>(lanes.begin(), lanes.end()), p_.runtime.logger(),
                             p_.partitions, p_.peers, fetching, home});
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionHost& host = *p_.partitions.lane(i).host();
    host.brokers = std::make_shared<ImageBrokers>(p_.images, host.lane, slow_broker_);
    host.fetch_wait = from_ms(p_.options.integer("replica.fetch.wait.max.ms"));
    host.max_lag = from_ms(p_.options.integer("replica.lag.time.max.ms"));
    host.propose = [this](const TopicPartition& id, IsrChange change) {
      sender_->submit(id, std::move(change));
    };
    host.leader_quota = leader_quota_;
    host.checkpoint = [this, &home, &lane = host.lane](io::Task done) {
      home.run([this, &lane, done = std::move(done)]() mutable {
        p_.checkpoint([&lane, done = std::move(done)]() mutable { lane.run(std::move(done)); });
      });
    };
  }
}

void ReplicationSide::start() {
  for (size_t i = 0; i < p_.partitions.lanes(); ++i) {
    PartitionLane& lane = p_.partitions.lane(i);
    lane.lane().run([&lane] {
      lane.start_watching_followers();
      lane.start_noting_awake();
    });
  }
}

void ReplicationSide::apply(const ClusterImage& image, const ClusterDelta& delta) {
  for (const auto& [id, change] : delta.topics) {
    // After a snapshot, a topic that was created again with the same configuration is not in delta.configs.
    if (change.kind == TopicChange::Kind::kCreated) throttle(image, id, change.name);
    if (change.kind != TopicChange::Kind::kDeleted) continue;
    leader_quota_->set_throttled(id, {});
    follower_quota_->set_throttled(id, {});
  }
  bool own = false;
  for (const ConfigResource& resource : delta.configs) {
    own = own || bears_on_brokers(resource);
    if (resource.type != ConfigType::kTopic) continue;
    if (const TopicImage* topic = image.topic(resource.name)) throttle(image, topic->id, resource.name);
  }
  if (!own) return;
  const config::BrokerValues values = ports::broker_values(p_.options.given, image, p_.options.node_id);
  const auto integer = [&](const char* key, int64_t otherwise) {
    const std::optional<std::string> text = config::broker_value(*config::find_broker_key(key), values);
    return text ? config::parse_integer(*text).value_or(otherwise) : otherwise;
  };
  leader_quota_->set_limit(integer("leader.replication.throttled.rate", ReplicationQuota::kNoLimit));
  follower_quota_->set_limit(integer("follower.replication.throttled.rate", ReplicationQuota::kNoLimit));
  fetchers_->set_fetchers(static_cast<int32_t>(integer("num.replica.fetchers", 1)));
}

void ReplicationSide::throttle(const ClusterImage& image, const Uuid& topic, std::string_view name) {
  const ConfigValues* given = image.configs(ConfigType::kTopic, name);
  const auto listed = [&](const char* key) {
    const std::string* value = given ? given->find(key) : nullptr;
    return throttled_on(p_.options.node_id, value ? std::string_view(*value) : std::string_view());
  };
  leader_quota_->set_throttled(topic, listed("leader.replication.throttled.replicas"));
  follower_quota_->set_throttled(topic, listed("follower.replication.throttled.replicas"));
}

}  // namespace moldau::server
