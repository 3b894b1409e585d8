#include "sim/tiered/tier_ledger.h"

#include <fmt/format.h>

#include <algorithm>

#include "log/state/segment_names.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"
#include "tiered/object_layout.h"

namespace moldau::sim {
namespace {

struct ExpectedProducer {
  int64_t last_offset = -1;
  int64_t transaction_start = -1;
  int16_t epoch = -1;
};

void replay_producer(std::map<int64_t, ExpectedProducer>& producers, const ShadowBatch& batch) {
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

}  // namespace

TierLedger::TierLedger(ClusterInvariants& invariants, S3Bucket& bucket, const ClientWorld& clients,
                       bool clocks_agree)
    : invariants_(invariants), bucket_(bucket), clients_(clients), clocks_agree_(clocks_agree) {
  invariants_.observe_replicas(std::bind_front(&TierLedger::on_replica_change, this));
  bucket_.on_change = [this](const std::string& key) {
    if (const auto parsed = tiered::parse_object_key(kTierKeyPrefix, key))
      read_objects(parsed->partition, parsed->segment_id);
  };
}

TierLedger::~TierLedger() {
  invariants_.observe_replicas(nullptr);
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
  return leader != replicas.end() && !segment.batches.empty() &&
         segment.batches.back().last >= leader->second.log_start;
}

void TierLedger::on_replica_change(BrokerId broker, const Partition& partition, const SimFileSystem& disk) {
  const TopicPartition& id = partition.identity().id;
  const std::string& topic = partition.identity().topic;
  const PartitionLedger& ledger = invariants_.partitions().at(id);
  const Log& log = partition.log();
  if (topic == "__remote_log_metadata") return follow_catalog(ledger, log, disk);
  if (!invariants_.image()->config(ConfigType::kTopic, topic, "remote.storage.enable")) return;
  Tiered& state = partitions_[id];
  if (log.log_start().value > state.highest_start) {
    state.highest_start = log.log_start().value;
    check_expiry(topic, ledger, state.highest_start);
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

// The replica that has just changed is the one that committed the new batches.
void TierLedger::follow_catalog(const PartitionLedger& ledger, const Log& log, const SimFileSystem& disk) {
  for (size_t& next = catalog_batches_[ledger.name()]; next < ledger.committed().size(); ++next) {
    const ShadowBatch& batch = ledger.committed()[next].batch;
    std::vector<uint8_t> bytes(static_cast<size_t>(batch.size));
    disk.content(log.directory() + "/" + offset_file_name(Offset(batch.segment), kLogSuffix))
        ->read(batch.position_after - batch.size, bytes);
    RecordReader().for_each(BatchHeader(bytes.data()), [this](const RecordView& record) {
      apply(tiered::decode_segment_record(record.value.value()).value());
      return Visit::kNext;
    });
  }
}

void TierLedger::apply(const tiered::SegmentRecord& record) {
  tiered::RemoteSegment& known = partitions_[record.partition.id].segments[record.segment.id].metadata;
  using enum tiered::SegmentState;
  // The catalog forgets a deleted segment, so a late retry starts it again.
  if (known.id.is_zero() || (known.state == kDeleteFinished && record.segment.state == kCopyStarted))
    known = record.segment;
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
  if (sight == ledger.replicas().end()) return;
  // After a loss, any other replica may still have a discarded lineage.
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

void TierLedger::check_expiry(const std::string& topic, const PartitionLedger& ledger, int64_t start) {
  const auto requested = clients_.deleted_below.find(ledger.name());
  if (ledger.has_lost_records() || (requested != clients_.deleted_below.end() && start <= requested->second))
    return;
  int64_t kept_bytes = 0;
  WallMs newest_deleted = -1;
  for (const auto& [batch, in_epoch] : ledger.committed()) {
    if (batch.last >= start) kept_bytes += batch.size;
    if (batch.base < start) newest_deleted = batch.max_timestamp;
  }
  const std::string* max_ms = invariants_.image()->config(ConfigType::kTopic, topic, "retention.ms");
  const std::string* max_bytes = invariants_.image()->config(ConfigType::kTopic, topic, "retention.bytes");
  const WallMs age_ms = clients_.lane.clock().wall_ms() - newest_deleted;
  if (max_ms && (!clocks_agree_ || age_ms >= std::stoll(*max_ms)))
    return clients_.rare.met("tier: retention by time");
  // The leader estimates the share of a segment that overlaps another.
  if (max_bytes && kept_bytes >= std::stoll(*max_bytes) / 2)
    return clients_.rare.met("tier: retention by size");
  clients_.report.violate(
      "early expiry", fmt::format("{} starts at {}: it keeps {} bytes, and has deleted a record of {} ms ago",
                                  ledger.name(), start, kept_bytes, age_ms));
}

void TierLedger::check_state(const TopicPartition& id, BrokerId broker, const Log& log) {
  const PartitionLedger& ledger = invariants_.partitions().at(id);
  if (ledger.has_lost_records()) return;
  const ReplicaShadow& shadow = ledger.replicas().at(broker).shadow;
  const int64_t start = highest_start(id);
  const auto violate = [&](const std::string& text) {
    clients_.report.violate("rebuilt state", fmt::format("{} on broker {}, local from {}: {}", ledger.name(),
                                                         broker.value, shadow.start(), text));
  };
  std::map<int64_t, ExpectedProducer> producers;
  for (const auto& [batch, in_epoch] : ledger.committed()) {
    if (batch.last >= shadow.start()) break;
    if (batch.last >= start && shadow.tiered_epoch(batch.last) != batch.epoch)
      return violate(fmt::format("its epochs do not have offset {} in epoch {}", batch.last, batch.epoch));
    replay_producer(producers, batch);
  }
  for (const ShadowBatch& batch : shadow.batches()) replay_producer(producers, batch);
  for (const auto& [producer, expected] : producers) {
    if (expected.last_offset < start) continue;
    const ProducerEntry* entry = log.producers().find(ProducerId(producer));
    if (!entry || !entry->last_batch() || entry->last_batch()->last_offset.value != expected.last_offset ||
        entry->transaction_start.value != expected.transaction_start)
      return violate(fmt::format("it does not know producer {} with last offset {} and transaction start {}",
                                 producer, expected.last_offset, expected.transaction_start));
  }
}

}  // namespace moldau::sim
