#include "metadata/replay/record_applier.h"

#include "metadata/peers.h"
#include "metadata/quorum_acks.h"

namespace moldau {
namespace {

std::unexpected<Error> fault(std::string why) {
  return fail(ErrorCode::kInvalidRecord, std::move(why));
}

std::string text(PartitionId partition, const Uuid& topic_id) {
  return "partition " + std::to_string(partition.value) + " of topic " + topic_id.text();
}

// -1, 0, 1 as a registration change has them.
std::optional<bool> as_change(int8_t value) {
  return value == 0 ? std::nullopt : std::optional(value > 0);
}

bool has_kafka_controller(const ClusterImage& image) {
  bool found = false;
  image.controllers().for_each([&](BrokerId, const ControllerRegistration& controller) {
    found |= !runs_moldau(controller.features);
  });
  return found;
}

}  // namespace

Status RecordApplier::apply(const protocol::MetadataRecord& record) {
  return std::visit([this](const auto& r) { return on(r); }, record);
}

// ---- brokers and controllers

Status RecordApplier::check_broker(int32_t id, int64_t epoch) const {
  const BrokerRegistration* broker = image_.broker(BrokerId(id));
  if (!broker) return fault("broker " + std::to_string(id) + " isn't registered");
  if (broker->epoch.value != epoch)
    return fault("broker " + std::to_string(id) + " has epoch " + std::to_string(broker->epoch.value) +
                 ", but the record has epoch " + std::to_string(epoch));
  return {};
}

Status RecordApplier::change_broker(int32_t id, int64_t epoch, const BrokerChange& change) {
  TRY(check_broker(id, epoch));
  image_.brokers_.update(BrokerId(id), [&](BrokerRegistration& b) {
    const BrokerRegistration before = b;
    if (change.fenced) b.fenced = *change.fenced;
    if (change.enters_controlled_shutdown) b.in_controlled_shutdown = true;
    if (change.log_dirs) b.log_dirs = *change.log_dirs;
    if (change.cordoned_log_dirs) b.cordoned_log_dirs = *change.cordoned_log_dirs;
    observer_.on_broker(BrokerId(id), &before, &b);
  });
  return {};
}

Status RecordApplier::on(const protocol::RegisterBrokerRecord& record) {
  const BrokerId id(record.broker_id);
  const BrokerRegistration* former = image_.broker(id);
  const auto before = former ? std::optional(*former) : std::nullopt;
  image_.brokers_.set(id, BrokerRegistration::from_record(record, at_));
  observer_.on_broker(id, before ? &*before : nullptr, image_.broker(id));
  return {};
}

Status RecordApplier::on(const protocol::UnregisterBrokerRecord& record) {
  TRY(check_broker(record.broker_id, record.broker_epoch));
  observer_.on_broker(BrokerId(record.broker_id), image_.broker(BrokerId(record.broker_id)), nullptr);
  image_.brokers_.erase(BrokerId(record.broker_id));
  return {};
}

Status RecordApplier::on(const protocol::BrokerRegistrationChangeRecord& record) {
  if (record.fenced < -1 || record.fenced > 1) return fault("fenced is " + std::to_string(record.fenced));
  if (record.in_controlled_shutdown < 0 || record.in_controlled_shutdown > 1)
    return fault("inControlledShutdown is " + std::to_string(record.in_controlled_shutdown));
  return change_broker(
      record.broker_id, record.broker_epoch,
      {.fenced = as_change(record.fenced),
       .enters_controlled_shutdown = record.in_controlled_shutdown > 0,
       .log_dirs = record.log_dirs.empty() ? nullptr : &record.log_dirs,
       .cordoned_log_dirs = record.cordoned_log_dirs ? &*record.cordoned_log_dirs : nullptr});
}

Status RecordApplier::on(const protocol::FenceBrokerRecord& record) {
  return change_broker(record.id, record.epoch, {.fenced = true});
}

Status RecordApplier::on(const protocol::UnfenceBrokerRecord& record) {
  return change_broker(record.id, record.epoch, {.fenced = false});
}

Status RecordApplier::on(const protocol::RegisterControllerRecord& record) {
  image_.controllers_.set(BrokerId(record.controller_id), ControllerRegistration::from_record(record));
  observer_.on_controller(BrokerId(record.controller_id));
  return {};
}

Status RecordApplier::on(const protocol::UnregisterControllerRecord& record) {
  if (!image_.controllers_.erase(BrokerId(record.controller_id)))
    return fault("controller " + std::to_string(record.controller_id) + " isn't registered");
  observer_.on_controller(BrokerId(record.controller_id));
  return {};
}

// ---- topics

Status RecordApplier::on(const protocol::TopicRecord& record) {
  if (image_.topic(record.topic_id)) return fault("topic " + record.topic_id.text() + " exists already");
  if (image_.topic_ids_.contains(record.name))
    return fault("topic " + std::string(record.name) + " exists already");
  image_.topics_.set(record.topic_id, TopicImage{std::string(record.name), record.topic_id, {}});
  image_.topic_ids_.set(std::string(record.name), record.topic_id);
  observer_.on_topic_created(*image_.topic(record.topic_id));
  return {};
}

Status RecordApplier::on(const protocol::RemoveTopicRecord& record) {
  const TopicImage* topic = image_.topic(record.topic_id);
  if (!topic) return fault("there is no topic " + record.topic_id.text());
  const TopicImage gone = *topic;
  image_.partition_count_ -= static_cast<int64_t>(gone.partitions.size());
  image_.topics_.erase(record.topic_id);
  image_.topic_ids_.erase(gone.name);
  observer_.on_topic_deleted(gone);
  if (image_.configs_.erase(ConfigResourceView{ConfigType::kTopic, gone.name}))
    observer_.on_config({ConfigType::kTopic, gone.name});
  return {};
}

template <class Change>
Status RecordApplier::change_partition(Uuid topic_id, PartitionId partition, Change&& change) {
  bool found = false;
  const bool known = image_.topics_.update(topic_id, [&](TopicImage& topic) {
    found = topic.partitions.update(partition, [&](PartitionRegistration& p) {
      const PartitionRegistration before = p;
      change(p);
      observer_.on_partition(topic, partition, &before, p);
    });
  });
  if (!known) return fault("there is no topic " + topic_id.text());
  if (!found) return fault("there is no " + text(partition, topic_id));
  return {};
}

Status RecordApplier::on(const protocol::PartitionRecord& record) {
  const TopicImage* topic = image_.topic(record.topic_id);
  const PartitionId partition(record.partition_id);
  if (!topic) return fault("there is no topic " + record.topic_id.text());
  if (topic->partition(partition)) return fault(text(partition, record.topic_id) + " exists already");
  if (!record.directories.empty() && record.directories.size() != record.replicas.size())
    return fault(text(partition, record.topic_id) + " has different numbers of directories and replicas");
  const PartitionRegistration created = PartitionRegistration::from_record(record);
  image_.topics_.update_existing(record.topic_id,
                                 [&](TopicImage& t) { t.partitions.set(partition, created); });
  observer_.on_partition(*image_.topic(record.topic_id), partition, nullptr, created);
  ++image_.partition_count_;
  return {};
}

Status RecordApplier::on(const protocol::PartitionChangeRecord& record) {
  const PartitionId partition(record.partition_id);
  const PartitionRegistration* old =
      record.directories || record.replicas ? image_.partition({record.topic_id, partition}) : nullptr;
  if (old && (record.directories || old->has_directories())) {
    const size_t replicas = record.replicas ? record.replicas->size() : old->replicas.size();
    const size_t directories = record.directories ? record.directories->size() : old->directories.size();
    if (directories && replicas != directories)
      return fault(text(partition, record.topic_id) +
                   " would have different numbers of directories and replicas");
  }
  return change_partition(record.topic_id, partition, [&](PartitionRegistration& p) { p.apply(record); });
}

Status RecordApplier::on(const protocol::ClearElrRecord& record) {
  std::vector<TopicPartition> clear;  // of one topic, or of all if it names none
  const auto note = [&](const Uuid& id, const TopicImage& topic) {
    topic.partitions.for_each([&](PartitionId p, const PartitionRegistration& r) {
      if (is_subject_to_clear_elr(image_, r)) clear.push_back({id, p});
    });
  };
  if (record.topic_name.empty())
    image_.topics_.for_each(note);
  else if (const TopicImage* topic = image_.topic(record.topic_name))
    note(topic->id, *topic);
  // The epoch must be the one in the writer's snapshots. Kafka raises it and Moldau does not. Beside Kafka, Moldau writes
  // this record only where it changes nothing (min_isr_changes.h, M4).
  const bool raises_epoch = !clear.empty() && has_kafka_controller(image_);
  for (const TopicPartition& p : clear)
    TRY(change_partition(p.topic_id, p.partition, [raises_epoch](PartitionRegistration& r) {
      r.elr = {}, r.last_known_elr = {};
      if (raises_epoch) ++r.partition_epoch;
    }));
  return {};
}

// ---- ACLs, SCRAM credentials and delegation tokens

Status RecordApplier::on(const protocol::AccessControlEntryRecord& record) {
  if (image_.security_.acls.contains(record.id)) return fault("ACL " + record.id.text() + " exists already");
  image_.security_.acls.set(record.id, {.resource_type = record.resource_type,
                                        .resource_name = std::string(record.resource_name),
                                        .pattern_type = record.pattern_type,
                                        .principal = std::string(record.principal),
                                        .host = std::string(record.host),
                                        .operation = record.operation,
                                        .permission_type = record.permission_type});
  observer_.on_security();
  return {};
}

Status RecordApplier::on(const protocol::RemoveAccessControlEntryRecord& record) {
  if (!image_.security_.acls.erase(record.id)) return fault("there is no ACL " + record.id.text());
  observer_.on_security();
  return {};
}

Status RecordApplier::on(const protocol::UserScramCredentialRecord& record) {
  image_.security_.scram_credentials.set({std::string(record.name), record.mechanism},
                                         {.salt = std::string(as_text(record.salt)),
                                          .stored_key = std::string(as_text(record.stored_key)),
                                          .server_key = std::string(as_text(record.server_key)),
                                          .iterations = record.iterations});
  observer_.on_security();
  return {};
}

// Kafka's brokers also accept the removal of a credential or token that doesn't exist.
Status RecordApplier::on(const protocol::RemoveUserScramCredentialRecord& record) {
  if (image_.security_.scram_credentials.erase(ScramKeyView{record.name, record.mechanism}))
    observer_.on_security();
  return {};
}

Status RecordApplier::on(const protocol::DelegationTokenRecord& record) {
  image_.security_.tokens.set(
      std::string(record.token_id),
      {.owner = std::string(record.owner),
       .requester = std::string(record.requester),
       .renewers = std::vector<std::string>(record.renewers.begin(), record.renewers.end()),
       .issue_timestamp = record.issue_timestamp,
       .max_timestamp = record.max_timestamp,
       .expiry_timestamp = record.expiration_timestamp});
  observer_.on_security();
  return {};
}

Status RecordApplier::on(const protocol::RemoveDelegationTokenRecord& record) {
  if (image_.security_.tokens.erase(record.token_id)) observer_.on_security();
  return {};
}

// ---- the rest

Status RecordApplier::on(const protocol::ConfigRecord& record) {
  const ConfigResourceView which{static_cast<ConfigType>(record.resource_type), record.resource_name};
  const ConfigResource resource{which.type, std::string(which.name)};
  ConfigValues values;
  if (const ConfigValues* now = image_.configs_.find(which)) values = *now;
  if (record.value)
    values.set(std::string(record.name), std::string(*record.value));
  else
    values.erase(record.name);
  if (values.empty())
    image_.configs_.erase(which);
  else
    image_.configs_.set(resource, std::move(values));
  observer_.on_config(resource);
  return {};
}

Status RecordApplier::on(const protocol::FeatureLevelRecord& record) {
  if (record.feature_level == 0)
    image_.features_.erase(record.name);
  else
    image_.features_.set(std::string(record.name), record.feature_level);
  observer_.on_feature(std::string(record.name));
  return {};
}

// I4. A second one that says the same is none the worse.
Status RecordApplier::on(const protocol::ClusterIdRecord& record) {
  const int16_t level = image_.feature_level(kMetadataVersionFeature);
  const MetadataVersion* version = find_metadata_version(level);
  if (!version || !version->cluster_id)
    return fault("metadata.version " + (version ? std::string(version->name) : std::to_string(level)) +
                 " does not support this record type");
  if (image_.cluster_id_ && *image_.cluster_id_ != record.cluster_id)
    return fault("the cluster id is " + *image_.cluster_id_ + ", but the record would change it to " +
                 std::string(record.cluster_id));
  image_.cluster_id_ = std::string(record.cluster_id);
  observer_.on_cluster_id();
  return {};
}

Status RecordApplier::on(const protocol::ClientQuotaRecord& record) {
  QuotaEntity entity;
  for (const auto& e : record.entity)
    entity[std::string(e.entity_type)] =
        e.entity_name ? std::optional<std::string>(*e.entity_name) : std::nullopt;
  QuotaValues values;
  if (const QuotaValues* now = image_.client_quotas_.find(entity)) values = *now;
  if (record.remove)
    values.erase(record.key);
  else
    values.set(std::string(record.key), record.value);
  if (values.empty())
    image_.client_quotas_.erase(entity);
  else
    image_.client_quotas_.set(std::move(entity), std::move(values));
  observer_.on_client_quotas();
  return {};
}

Status RecordApplier::on(const protocol::ProducerIdsRecord& record) {
  if (image_.next_producer_id_ && record.next_producer_id <= *image_.next_producer_id_)
    return fault("the record's next producer id " + std::to_string(record.next_producer_id) +
                 " is not greater than the current one, " + std::to_string(*image_.next_producer_id_));
  image_.next_producer_id_ = record.next_producer_id;
  observer_.on_producer_ids();
  return {};
}

}  // namespace moldau
