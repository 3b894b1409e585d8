#include "sim/tiered/tier_ledger.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/assert.h"
#include "log/state/segment_names.h"
#include "metadata/topic_names.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"
#include "sim/invariants/allowances.h"
#include "tiered/object_layout.h"

namespace moldau::sim {
namespace {

struct ExpectedProducer {
  int64_t last_offset = -1;
  int64_t transaction_start = -1;
  int16_t epoch = -1;
};

void replay_producer(std::map<int64_t, ExpectedProducer>& producers, const ShadowBatch& batch) {
  if (batch.is_seal())
    std::erase_if(producers, [](const auto& entry) { return entry.second.transaction_start < 0; });
  if (batch.producer < 0) return;
  ExpectedProducer& producer = producers[batch.producer];
  if (std::exchange(producer.epoch, batch.producer_epoch) != batch.producer_epoch) producer.last_offset = -1;
  if (batch.control) {
    producer.transaction_start = -1;
    return;
  }
  producer.last_offset = batch.last;
  if (batch.transactional && producer.transaction_start < 0) producer.transaction_start = batch.base;
}

// Of a batch that has just been committed, from any replica that has it.
std::vector<uint8_t> bytes_of(const PartitionLedger& ledger, const ShadowBatch& batch) {
  std::vector<uint8_t> bytes(static_cast<size_t>(batch.size));
  for (const auto& [broker, sight] : ledger.replicas()) {
    const ShadowBatch* own = sight.shadow.find(batch.last);
    if (!own || own->crc != batch.crc) continue;
    const PagedBytes* file =
        sight.disk->content(sight.directory + "/" + offset_file_name(Offset(own->segment), kLogSuffix));
    if (file && file->read(own->position_after - own->size, bytes) == bytes.size() &&
        BatchWalk(bytes).next().whole() && BatchHeader(bytes.data()).crc() == batch.crc)
      return bytes;
  }
  ASSERT(false, "a committed batch is in some replica's files");
  return bytes;
}

}  // namespace

TierLedger::TierLedger(ClusterWorld& cluster, S3Bucket& bucket, const ClientWorld& clients)
    : cluster_(cluster), invariants_(cluster.invariants()), bucket_(bucket), clients_(clients) {
  invariants_.observe_replicas(lifetime_.guard(std::bind_front(&TierLedger::on_replica_change, this)));
  bucket_.on_change = [this](const std::string& key) {
    if (const auto parsed = tiered::parse_object_key(kTierKeyPrefix, key))
      read_objects(parsed->partition, parsed->segment_id);
  };
}

TierLedger::~TierLedger() {
  bucket_.on_change = nullptr;
}

std::vector<TopicPartition> TierLedger::partitions() const {
  std::vector<TopicPartition> ids;
  for (const auto& [id, partition] : partitions_)
    if (invariants_.image()->partition(id)) ids.push_back(id);
  return ids;
}

bool TierLedger::is_needed(const std::string& key) const {
  const auto parsed = tiered::parse_object_key(kTierKeyPrefix, key);
  if (!parsed)
    return std::ranges::any_of(partitions(),
                               [&](const auto& id) { return key.contains(id.topic_id.text()); });
  const TopicPartition& id = parsed->partition.id;
  const PartitionRegistration* registration = invariants_.image()->partition(id);
  if (!registration) return false;
  const auto& replicas = invariants_.partitions().at(id).replicas();
  const auto leader = replicas.find(registration->leader);
  const Segment& segment = partitions_.at(id).segments.at(parsed->segment_id);
  if (leader == replicas.end()) return false;
  // An abandoned upload stays until its records are uploaded again, which the new leader does only after it has rolled.
  if (segment.metadata.state == tiered::SegmentState::kCopyStarted)
    return segment.metadata.end_offset.value >= leader->second.active_base &&
           segment.metadata.end_offset.value < leader->second.log_end;
  return !segment.batches.empty() && segment.batches.back().last >= leader->second.log_start;
}

void TierLedger::on_replica_change(BrokerId broker, const Partition& partition) {
  const TopicPartition& id = partition.identity().id;
  const std::string& topic = partition.identity().topic;
  const PartitionLedger& ledger = invariants_.partitions().at(id);
  const Log& log = partition.log();
  if (topic == kRemoteLogMetadataTopic) return follow_catalog(ledger);
  if (!invariants_.image()->partition(id) ||
      !invariants_.image()->config(ConfigType::kTopic, topic, "remote.storage.enable"))
    return;
  Tiered& state = partitions_[id];
  const bool trusted = broker != invariants_.victim();
  if (trusted || partition.leads())
    state.highest_start = std::max(state.highest_start, log.log_start().value);
  if (!trusted) return;
  if (log.log_start().value > state.checked_start) {
    state.checked_start = log.log_start().value;
    check_expiry(topic, id, state.checked_start);
  }
  const SeenReplica now{&partition, log.local_start().value, log.log_end().value};
  const SeenReplica before = std::exchange(state.replicas[broker], now);
  const bool opened = before.partition != now.partition, restarted = now.local_start > before.log_end;
  if (!opened && now.log_end < before.local_start) clients_.rare.met("tier: uploaded records were discarded");
  if (now.local_start <= log.log_start().value || log.fenced()) return;
  if (opened || restarted || now.log_end < before.log_end) check_state(id, broker, log);
  if (!opened && now.local_start == before.local_start) return;
  clients_.rare.met(opened      ? "tier: a log was opened without its first records"
                    : restarted ? "tier: a follower restarted from the store"
                                : "tier: local segments were deleted");
  check_coverage(id, broker);
}

void TierLedger::follow_catalog(const PartitionLedger& ledger) {
  for (size_t& next = catalog_batches_[ledger.name()]; next < ledger.committed().size(); ++next) {
    const std::vector<uint8_t> bytes = bytes_of(ledger, ledger.committed()[next].batch);
    RecordReader().for_each(BatchHeader(bytes.data()), [this](const RecordView& record) {
      apply(tiered::decode_segment_record(record.value.value()).value());
      return Visit::kNext;
    });
  }
}

void TierLedger::apply(const tiered::SegmentRecord& record) {
  tiered::RemoteSegment& known = partitions_[record.partition.id].segments[record.segment.id].metadata;
  using enum tiered::SegmentState;
  // As Kafka's does, the catalog forgets a deleted segment, so a late retry starts it again.
  const bool restarts = known.state == kDeleteFinished && record.segment.state == kCopyStarted;
  if (restarts) allow(clients_.rare, Allowance::kRestartedSegment);
  if (known.id.is_zero() || restarts) known = record.segment;
  if (record.segment.state <= known.state) return;  // a retry
  if (record.segment.state == kCopyFinished) clients_.rare.met("tier: a segment was uploaded");
  if (record.segment.state == kDeleteStarted)
    clients_.rare.met(!invariants_.image()->partition(record.partition.id) ? "tier: a deleted topic was swept"
                      : known.state == kCopyStarted                        ? "tier: an upload was abandoned"
                                                    : "tier: a remote segment expired");
  known.state = record.segment.state;
  read_objects(record.partition, known.id);
}

void TierLedger::read_objects(const tiered::NamedPartition& partition, const Uuid& segment_id) {
  Segment& segment = partitions_[partition.id].segments[segment_id];
  const bool was_readable = !std::exchange(segment.batches, {}).empty();
  const auto object = [&](tiered::ObjectKind kind) {
    const auto at = bucket_.objects.find(object_key(kTierKeyPrefix, partition, segment.metadata, kind));
    return at == bucket_.objects.end() ? nullptr : &at->second.bytes;
  };
  using enum tiered::ObjectKind;
  if (segment.metadata.state == tiered::SegmentState::kCopyFinished && object(kLog) && object(kIndexes) &&
      object(kManifest)) {
    BatchWalk walk(as_bytes(*object(kLog)));
    for (NextBatch next = walk.next(); next.whole(); next = walk.next())
      segment.batches.push_back(shadow_of(next.header()));
  }
  const PartitionRegistration* registration = invariants_.image()->partition(partition.id);
  if (!was_readable || !registration) return;
  for (const int32_t broker : registration->isr.raw()) check_coverage(partition.id, BrokerId(broker));
}

void TierLedger::check_coverage(const TopicPartition& id, BrokerId broker) {
  const PartitionLedger& ledger = invariants_.partitions().at(id);
  const auto sight = ledger.replicas().find(broker);
  if (sight == ledger.replicas().end() || broker == invariants_.victim()) return;
  // After a loss, any other replica may still have a discarded epoch history.
  if (ledger.has_lost_records() && sight->second.epoch < ledger.lossy_epoch()) return;
  const ReplicaShadow& shadow = sight->second.shadow;
  int64_t covered = highest_start(id);
  std::vector<const Segment*> segments;
  for (const auto& [segment_id, segment] : partitions_.at(id).segments) segments.push_back(&segment);
  std::ranges::sort(segments, {}, [](const Segment* segment) { return segment->metadata.start_offset; });
  for (const Segment* segment : segments)
    for (const ShadowBatch& batch : segment->batches)
      if (batch.base <= covered && covered <= batch.last && shadow.tiered_epoch(covered) == batch.epoch)
        covered = batch.last + 1;
  if (covered < shadow.start())
    clients_.report.violate(
        "tier gap",
        fmt::format("{} on broker {}: the local log starts at {}, and no remote segment has offset {}",
                    ledger.name(), broker.value, shadow.start(), covered));
}

void TierLedger::check_expiry(const std::string& topic, const TopicPartition& id, int64_t start) {
  const PartitionLedger& ledger = invariants_.partitions().at(id);
  const auto requested = clients_.deleted_below.find(ledger.name());
  if (requested != clients_.deleted_below.end() && start <= requested->second) return;
  int64_t kept_bytes = 0;
  WallMs newest_deleted = -1;
  for (const auto& [batch, in_epoch] : ledger.committed()) {
    if (batch.last >= start) kept_bytes += batch.size;
    if (batch.base < start) newest_deleted = batch.max_timestamp;
  }
  const std::string* max_ms = invariants_.image()->config(ConfigType::kTopic, topic, "retention.ms");
  const std::string* max_bytes = invariants_.image()->config(ConfigType::kTopic, topic, "retention.bytes");
  const WallMs age_ms = clients_.lane.clock().wall_ms() - newest_deleted;
  if (max_ms && age_ms >= std::stoll(*max_ms)) return clients_.rare.met("tier: retention by time");
  if (max_bytes && kept_bytes >= std::stoll(*max_bytes)) return clients_.rare.met("tier: retention by size");
  if (max_ms && cluster_.latest_wall_ms() - newest_deleted >= std::stoll(*max_ms))
    return allow(clients_.rare, Allowance::kClockSkew);
  // The lost records may have been older, and counted towards the size.
  if (ledger.has_lost_records() && (max_bytes || (max_ms && start > ledger.lost_from())))
    return allow(clients_.rare, Allowance::kLostRecords);
  clients_.report.violate(
      "early expiry", fmt::format("{} starts at {}: it keeps {} bytes, and has deleted a record of {} ms ago",
                                  ledger.name(), start, kept_bytes, age_ms));
}

void TierLedger::check_state(const TopicPartition& id, BrokerId broker, const Log& log) {
  const PartitionLedger& ledger = invariants_.partitions().at(id);
  const ReplicaShadow& shadow = ledger.replicas().at(broker).shadow;
  const int64_t start = highest_start(id);
  const auto violate = [&](const std::string& text) {
    clients_.report.violate("rebuilt state", fmt::format("{} on broker {}, local from {}: {}", ledger.name(),
                                                         broker.value, shadow.start(), text));
  };
  std::map<int64_t, ExpectedProducer> producers;
  for (const auto& [batch, in_epoch] : ledger.committed()) {
    if (batch.last >= std::min(shadow.start(), ledger.lost_from())) break;
    if (batch.last >= start && shadow.tiered_epoch(batch.last) != batch.epoch)
      return violate(fmt::format("its epochs do not have offset {} in epoch {}", batch.last, batch.epoch));
    replay_producer(producers, batch);
  }
  if (shadow.start() > ledger.lost_from()) return allow(clients_.rare, Allowance::kLostRecords);
  for (const ShadowBatch& batch : shadow.batches()) replay_producer(producers, batch);
  for (const auto& [producer, expected] : producers) {
    if (expected.last_offset < start || shadow.damaged_end() > 0) continue;  // Allowance::kForgottenBatch
    const ProducerEntry* entry = log.producers().find(ProducerId(producer));
    const bool is_behind =
        !entry || (entry->last_batch() && entry->last_batch()->last_offset.value < expected.last_offset &&
                   entry->transaction_start.value == expected.transaction_start);
    if (is_behind && cluster_.plan().damage && expected.last_offset < shadow.start()) {
      allow(clients_.rare, Allowance::kForgottenBatch);  // or the replica that wrote the snapshot has
      continue;
    }
    if (!entry || !entry->last_batch() || entry->last_batch()->last_offset.value != expected.last_offset ||
        entry->transaction_start.value != expected.transaction_start)
      return violate(fmt::format("it does not know producer {} with last offset {} and transaction start {}",
                                 producer, expected.last_offset, expected.transaction_start));
  }
}

}  // namespace moldau::sim
