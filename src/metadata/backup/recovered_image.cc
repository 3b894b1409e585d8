#include "metadata/backup/recovered_image.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <tuple>

#include "base/cluster_metadata.h"
#include "base/history_number.h"
#include "metadata/backup/cleanup_pause.h"
#include "metadata/defaults.h"
#include "metadata/peers.h"
#include "metadata/replay/image_replay.h"
#include "metadata/topic_names.h"

namespace moldau {
namespace {

constexpr int32_t kLostPartitionChanges = kEpochsPerHistory;
constexpr int64_t kLostProducerIds = 1'000'000'000;
// Ids also rise with the clock, so that restoring one backup twice does not hand them out twice.
constexpr int64_t kProducerIdsPerMs = 1000;
constexpr int32_t kMaxListedPartition = 1'000'000;

using LogHolders = std::map<BrokerId, const ListedLog*>;

struct ListedTopic {
  std::string name;
  std::map<PartitionId, LogHolders> partitions;
};

auto log_rank(const ListedLog& log) {
  return std::tie(log.end.epoch, log.end.offset);
}

// The replica with the best listed log; kNoBroker if none has a log.
BrokerId best_holder(const ReplicaList& replicas, const LogHolders& holders) {
  BrokerId best = kNoBroker;
  for (const int32_t id : replicas.raw()) {
    const auto held = holders.find(BrokerId(id));
    if (held != holders.end() && (best == kNoBroker || log_rank(*held->second) > log_rank(*holders.at(best))))
      best = held->first;
  }
  return best;
}

BrokerId most_trusted_replica(const PartitionRegistration& p) {
  if (p.has_leader()) return p.leader;
  for (const ReplicaList* list : {&p.isr, &p.elr, &p.last_known_elr, &p.replicas})
    for (const int32_t id : list->raw())
      if (id >= 0 && p.replicas.contains(BrokerId(id))) return BrokerId(id);
  return kNoBroker;
}

// Only then does a difference prove a change: a recovery in between may have missed a topic.
bool precedes(const ClusterImage& image, const ClusterImage& other) {
  return is_older(image, other) && history_number(image.epoch()) == history_number(other.epoch());
}

class ImageRecovery {
 public:
  ImageRecovery(const ClusterImage& source, std::span<const NodeBackup> nodes,
                const PartitionCounts& configured)
      : source_(source),
        version_(source.metadata_version()),
        nodes_(nodes),
        configured_(configured),
        replay_(std::make_shared<ClusterImage>(source)) {
    for (const NodeBackup& node : nodes)
      for (const ListedLog& log : node.logs) list(node.node, log);
  }

  Result<RecoveredImage> run(WallMs now) {
    TRY(status_);
    note_absent_disks();
    fence_brokers();
    pause_cleanup();
    keep_remote_segments();
    for (const auto& [id, topic] : listed_)
      if (!source_.topic(id)) add_topic(id, topic);
    const auto topics = replay_.image().topics();
    topics.for_each([&](const Uuid&, const TopicImage& topic) { reset_topic(topic); });
    disable_unclean_elections();
    const int64_t used = std::max(source_.next_producer_id().value_or(0), now * kProducerIdsPerMs);
    write(protocol::ProducerIdsRecord{
        .broker_id = -1,
        .broker_epoch = -1,
        .next_producer_id = std::min(used, INT64_MAX - kLostProducerIds) + kLostProducerIds});
    TRY(status_);
    return RecoveredImage{replay_.image(), std::move(notes_)};
  }

 private:
  template <class Record>
  void write(const Record& record, int16_t version = 0) {
    RecordBuffer encoded;
    encoded.add(record, version);
    if (status_)
      status_ = replay_.replay(encoded[0], {source_.offset(), source_.epoch(), source_.last_timestamp()});
  }

  // A copy such as orders-0.bak-15 has the id of its topic, and would pass for partition 15.
  void list(BrokerId node, const ListedLog& log) {
    const TopicImage* known = source_.topic(log.id.topic_id);
    if (log.id.topic_id == kClusterMetadataTopicId || (known && known->name != log.topic))
      return notes_.push_back(fmt::format("{}-{} of node {} is ignored: it has the id of another topic",
                                          log.topic, log.id.partition.value, node.value));
    ListedTopic& topic = listed_[log.id.topic_id];
    if (!topic.name.empty() && topic.name != log.topic)
      status_ = invalid_config(
          fmt::format("logs of topics {} and {} have the same topic id. Move the copied directory out of "
                      "log.dirs, and back its node up again",
                      topic.name, log.topic));
    topic.name = log.topic;
    const ListedLog*& held = topic.partitions[log.id.partition][node];
    if (!held || log_rank(log) >= log_rank(*held)) held = &log;
  }

  void note_absent_disks() {
    source_.brokers().for_each([&](BrokerId id, const BrokerRegistration& broker) {
      const auto node = std::ranges::find(nodes_, id, &NodeBackup::node);
      const auto is_listed = [&](const Uuid& disk) {
        return std::ranges::count(node->directories, disk) > 0;
      };
      if (node != nodes_.end() && std::ranges::all_of(broker.log_dirs, is_listed)) return;
      lacks_disks_ = true;
      if (node != nodes_.end())
        notes_.push_back(fmt::format(
            "node {} lacks a log directory that it has had. If that disk is only not mounted, mount it and "
            "repeat the recovery before you start a node",
            id.value));
    });
  }

  // The count decides where a group or a transactional id is stored, and the last partitions may be on an absent disk.
  // If most would be missing, the topic was rather created with another count.
  int32_t least_partitions(const TopicImage& topic, int32_t last_listed) const {
    const auto count = configured_.find(topic.name);
    const bool applies = lacks_disks_ && !source_.topic(topic.id) && count != configured_.end() &&
                         last_listed >= count->second / 2;
    return applies ? static_cast<int32_t>(count->second) : static_cast<int32_t>(topic.partitions.size());
  }

  void fence_brokers() {
    source_.brokers().for_each([&](BrokerId, BrokerRegistration broker) {
      broker.fenced = true;
      broker.in_controlled_shutdown = false;
      write(broker.to_record(version_), version_.register_broker_record);
    });
    // An election waits only for the logs of registered brokers.
    for (const NodeBackup& node : nodes_) {
      if (node.logs.empty() || source_.broker(node.node)) continue;
      BrokerRegistration broker{.id = node.node, .epoch = BrokerEpoch(0), .log_dirs = node.directories};
      for (const SupportedFeature& feature : registered_features({.accepts_moldau = true}))
        broker.features[std::string(feature.name)] = {feature.min_level, feature.max_level};
      write(broker.to_record(version_), version_.register_broker_record);
    }
  }

  // The lost metadata may have relaxed retention or ended compaction.
  void pause_cleanup() {
    protocol::ConfigRecord record{
        .resource_type = static_cast<int8_t>(ConfigType::kBroker), .name = kCleanupPaused, .value = "true"};
    write(record);
    record.value = std::nullopt;
    source_.configs().for_each([&](const ConfigResource& resource, const ConfigValues&) {
      record.resource_name = resource.name;
      if (!resource.name.empty() && source_.config(ConfigType::kBroker, resource.name, kCleanupPaused))
        write(record);
    });
  }

  // The lost metadata may have turned tiering on again.
  void keep_remote_segments() {
    protocol::ConfigRecord record{.resource_type = static_cast<int8_t>(ConfigType::kTopic),
                                  .name = "remote.log.delete.on.disable",
                                  .value = std::nullopt};
    source_.configs().for_each([&](const ConfigResource& resource, const ConfigValues&) {
      record.resource_name = resource.name;
      if (source_.config(ConfigType::kTopic, resource.name, record.name)) write(record);
    });
  }

  // With NoTrustedIsr, the key would elect the first replica that returns. The lost metadata may have turned it off, also where
  // a controller's file turns it on, so the cluster default is always written.
  void disable_unclean_elections() {
    constexpr std::string_view kKey = "unclean.leader.election.enable";
    const auto configs = replay_.image().configs();
    configs.for_each([&](const ConfigResource& resource, const ConfigValues& values) {
      const std::string* value = values.find(kKey);
      // The controller has validated the value: true or false, in any case, possibly between spaces.
      if (!value || value->find_first_of("tT") == std::string::npos) return;
      write(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(resource.type),
                                   .resource_name = resource.name,
                                   .name = kKey,
                                   .value = std::nullopt});
      notes_.push_back(
          fmt::format("{0} {1} had {2}=true. When all replicas are back, you can run moldau config alter {0} "
                      "{1} --set {2}=true",
                      resource.type == ConfigType::kTopic ? "topic" : "broker",
                      resource.name.empty() ? "default" : resource.name, kKey));
    });
    write(protocol::ConfigRecord{
        .resource_type = static_cast<int8_t>(ConfigType::kBroker), .name = kKey, .value = "false"});
  }

  void configure(std::string_view topic, std::string_view key, std::string_view value) {
    write(protocol::ConfigRecord{.resource_type = static_cast<int8_t>(ConfigType::kTopic),
                                 .resource_name = topic,
                                 .name = key,
                                 .value = value});
  }

  // No record sets the epochs of an existing partition.
  void remove_partitions(const TopicImage& topic) {
    const ConfigValues* found = replay_.image().configs(ConfigType::kTopic, topic.name);
    const ConfigValues values = found ? *found : ConfigValues();
    write(protocol::RemoveTopicRecord{.topic_id = topic.id});
    write(protocol::TopicRecord{.name = topic.name, .topic_id = topic.id});
    values.for_each(
        [&](const std::string& key, const std::string& value) { configure(topic.name, key, value); });
  }

  void add_topic(const Uuid& id, const ListedTopic& topic) {
    const auto knew_it_earlier = [&](const NodeBackup& node) {
      return node.image.topic(id) && precedes(node.image, source_);
    };
    if (std::ranges::any_of(nodes_, knew_it_earlier)) return;  // deleted while its broker was down
    if (const TopicImage* namesake = replay_.image().topic(topic.name)) {
      const ClusterImage& newest = std::ranges::max_element(nodes_, is_older, &NodeBackup::image)->image;
      const bool is_later = precedes(source_, newest) && newest.topic(id);
      const bool has_logs = listed_.contains(namesake->id);
      if (has_logs)
        notes_.push_back(fmt::format(
            "topic {} has logs with two topic ids. It gets id {}; brokers keep the logs of id {} "
            "in -stray directories",
            topic.name, (is_later ? id : namesake->id).text(), (is_later ? namesake->id : id).text()));
      if (has_logs && !is_later) return;
      write(protocol::RemoveTopicRecord{.topic_id = namesake->id});
    }
    write(protocol::TopicRecord{.name = topic.name, .topic_id = id});
    const bool compacted = is_internal_topic(topic.name) && topic.name != kShareGroupStateTopic;
    configure(topic.name, "cleanup.policy", compacted ? "compact" : "delete");
    configure(topic.name, "retention.ms", "-1");
    configure(topic.name, "retention.bytes", "-1");
    notes_.push_back(fmt::format(
        "topic {} is not in the metadata, and is rebuilt from its logs{}", topic.name,
        is_internal_topic(topic.name) ? ""
                                      : ". Its configuration is lost: it keeps all records until you "
                                        "configure it. If you had deleted it, delete it again"));
  }

  void reset_topic(const TopicImage& topic) {
    auto& logs = listed_[topic.id].partitions;
    const auto known = static_cast<int32_t>(topic.partitions.size());
    const int32_t last_listed = logs.empty() ? 0 : logs.rbegin()->first.value;
    const int32_t last = std::max(least_partitions(topic, last_listed) - 1, last_listed);
    if (last >= known && last > kMaxListedPartition) {
      status_ =
          invalid_config(fmt::format("the log {}-{} has an implausible partition number. Move its directory "
                                     "away, and back that node up again",
                                     topic.name, last));
      return;
    }
    if (known > 0 && last >= known)
      notes_.push_back(
          fmt::format("topic {} has logs for {} partitions, and grows from {}", topic.name, last + 1, known));
    remove_partitions(topic);
    const LogHolders of_last = logs.empty() ? LogHolders() : logs.rbegin()->second;
    int32_t without_log = 0, moved = 0;
    for (int32_t number = 0; number <= last; ++number) {
      const PartitionId index(number);
      const LogHolders& holders = logs[index];
      const PartitionRegistration* before = topic.partition(index);
      PartitionRegistration partition = before ? *before : PartitionRegistration{};
      // A new partition whose logs are all missing goes to the brokers of the last one.
      assign(partition, before || !holders.empty() ? holders : of_last, number);
      without_log += holders.empty() ? 1 : 0;
      moved += before && before->replicas != partition.replicas ? 1 : 0;
      // A mirror takes an epoch below its base for the source's, and an empty log shows none.
      if (!before && known > 0 && source_.config(ConfigType::kTopic, topic.name, kMirrorKey) &&
          std::ranges::all_of(holders,
                              [](const auto& held) { return held.second->end.epoch < LeaderEpoch(0); }))
        partition.leader_epoch = topic.partition(PartitionId(0))->leader_epoch;
      include_known_epochs({topic.id, index}, partition);
      write(without_leader(partition, holders).to_record(topic.id, index), version_.partition_record);
    }
    if (moved > 0)
      notes_.push_back(
          fmt::format("topic {}: {} of {} partitions have logs on other brokers, which become replicas",
                      topic.name, moved, last + 1));
    if (without_log > 0)
      notes_.push_back(
          fmt::format("topic {}: {} of {} partitions have no log on these nodes. Their records are on other "
                      "brokers, lost or deleted",
                      topic.name, without_log, last + 1));
  }

  // A broker with an unassigned log replaces a placeholder, or a replica that is known to have no log, or else is added.
  void assign(PartitionRegistration& p, const LogHolders& holders, int32_t number) const {
    std::vector<int32_t> replicas = p.replicas.to_vector();
    const BrokerId best = best_holder(p.replicas, holders);
    const auto is_vacant = [&](int32_t id) {
      return id < 0 || (!holders.contains(BrokerId(id)) &&
                        std::ranges::find(nodes_, BrokerId(id), &NodeBackup::node) != nodes_.end());
    };
    for (const auto& [id, log] : holders) {
      const bool superseded = best != kNoBroker && log->end.epoch < p.leader_epoch &&
                              log_rank(*log) <= log_rank(*holders.at(best));
      if (p.replicas.contains(id) || superseded) continue;
      if (const auto vacant = std::ranges::find_if(replicas, is_vacant); vacant != replicas.end())
        *vacant = id.value;
      else
        replicas.push_back(id.value);
    }
    if (p.replicas.empty() && !replicas.empty())  // spreads the preferred leaders
      std::ranges::rotate(replicas, replicas.begin() + number % std::ssize(replicas));
    std::vector<Uuid> directories;
    for (const int32_t id : replicas) {
      const auto held = holders.find(BrokerId(id));
      directories.push_back(held == holders.end() ? p.directory_of(BrokerId(id)) : held->second->directory);
    }
    if (ReplicaList(replicas) != p.replicas) p.adding_replicas = p.removing_replicas = ReplicaList();
    p.replicas = ReplicaList(replicas);
    p.directories = DirectoryList(directories);
  }

  // The controller's condition for an election from reported logs, once it has registered itself.
  bool brokers_report_logs(const ReplicaList& replicas) const {
    return version_.controller_registration && has_several_registered(replay_.image(), replicas) &&
           all_registered_run_moldau(replay_.image(), replicas);
  }

  // A node may have run after an earlier recovery from the same source, and led without appending.
  void include_known_epochs(const TopicPartition& id, PartitionRegistration& p) const {
    for (const NodeBackup& node : nodes_)
      if (const PartitionRegistration* known = node.image.partition(id)) {
        p.leader_epoch = std::max(p.leader_epoch, known->leader_epoch);
        p.partition_epoch = std::max(p.partition_epoch, known->partition_epoch);
      }
  }

  static int32_t skip_lost_changes(int32_t epoch) {
    return std::min(epoch, INT32_MAX - 2 * kLostPartitionChanges) + kLostPartitionChanges;
  }

  PartitionRegistration without_leader(const PartitionRegistration& p, const LogHolders& holders) const {
    LeaderEpoch epoch = p.leader_epoch;
    for (const auto& [id, log] : holders) epoch = std::max(epoch, log->end.epoch);
    PartitionRegistration out{.replicas = p.replicas,
                              .removing_replicas = p.removing_replicas,
                              .adding_replicas = p.adding_replicas,
                              .directories = p.directories,
                              .leader_epoch = LeaderEpoch(skip_lost_changes(epoch.value)),
                              .partition_epoch = PartitionEpoch(skip_lost_changes(p.partition_epoch.value))};
    if (brokers_report_logs(p.replicas)) return out;
    BrokerId best = best_holder(p.replicas, holders);
    if (best == kNoBroker) best = most_trusted_replica(p);
    if (best == kNoBroker) return out;
    out.isr = ReplicaList{best.value};
    // It leaves the ISR if it registers after an unclean stop, and is then elected as the last known leader.
    if (source_.feature_level(kEligibleLeaderReplicasFeature) > 0) out.last_known_elr = out.isr;
    return out;
  }

  const ClusterImage& source_;
  const MetadataVersion& version_;
  std::span<const NodeBackup> nodes_;
  const PartitionCounts& configured_;
  bool lacks_disks_ = false;
  ImageReplay replay_;
  std::map<Uuid, ListedTopic> listed_;
  std::vector<std::string> notes_;
  Status status_;
};

}  // namespace

bool is_older(const ClusterImage& image, const ClusterImage& other) {
  return std::tuple(!image.empty(), image.epoch(), image.offset()) <
         std::tuple(!other.empty(), other.epoch(), other.offset());
}

Result<RecoveredImage> recover_image(const ClusterImage& source, std::span<const NodeBackup> nodes,
                                     WallMs now, const PartitionCounts& configured) {
  return ImageRecovery(source, nodes, configured).run(now);
}

}  // namespace moldau
