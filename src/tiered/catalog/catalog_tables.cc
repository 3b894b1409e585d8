#include "tiered/catalog/catalog_tables.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "metadata/topic_names.h"
#include "tiered/restore/driver/segment_probe.h"

namespace moldau::tiered {

CatalogTables::CatalogTables(const CatalogParts& parts, const MetadataTopic& topic, ports::ObjectStore& store,
                             Catalog::Listener listener)
    : parts_(parts),
      topic_(topic),
      store_(store),
      listener_(std::move(listener)),
      reader_(parts, topic,
              {.on_record = [this](SegmentRecord record) { on_record(std::move(record)); },
               .on_reset = [this](std::optional<size_t> shard) { on_reset(shard); },
               .on_response = [this] { publish(); }}),
      requests_(parts, topic, reader_) {}

void CatalogTables::resume(const ShardPositions& positions, CatalogState state) {
  reader_.resume(positions);
  state_ = std::move(state);
}

void CatalogTables::on_image() {
  reader_.on_image();
  requests_.on_image();
  if (started_ || topic_.leaders().empty()) return;
  started_ = true;
  for (size_t shard = 0; shard < topic_.leaders().size(); ++shard) load(shard);
}

bool CatalogTables::is_loaded(const TopicPartition& partition) const {
  return started_ && !loads_.contains(*topic_.shard_of(partition));
}

bool CatalogTables::are_all_loaded() const {
  return started_ && loads_.empty();
}

std::optional<SegmentTable> CatalogTables::table(const TopicPartition& partition) const {
  return is_loaded(partition) ? std::optional(state_.table(partition)) : std::nullopt;
}

std::string CatalogTables::error() const {
  for (const std::string& cause : {topic_.error(), reader_.error(), requests_.error()})
    if (!cause.empty()) return cause;
  for (const auto& [shard, load] : loads_)
    if (!load.error.empty()) return load.error;
  return {};
}

void CatalogTables::add_later_epoch(const NamedPartition& partition, const RemoteSegment& segment,
                                    LeaderEpoch epoch) {
  const RemoteSegment* known = is_loaded(partition.id) ? state_.find(partition.id, segment.id) : nullptr;
  if (!known) return;
  RemoteSegment extended = *known;
  extended.epochs.push_back({epoch, extended.next_offset()});
  if (!extended.is_valid()) return;
  const SegmentTable before = state_.table(partition.id);
  state_.put(partition, std::move(extended));
  listener_(partition.id, before, state_.table(partition.id));
}

void CatalogTables::set_lost(const NamedPartition& partition, const RemoteSegment& segment, bool lost) {
  const RemoteSegment* known = is_loaded(partition.id) ? state_.find(partition.id, segment.id) : nullptr;
  if (!known || known->state != SegmentState::kCopyFinished || known->lost == lost) return;
  RemoteSegment marked = *known;
  marked.lost = lost;
  const SegmentTable before = state_.table(partition.id);
  state_.put(partition, std::move(marked));
  listener_(partition.id, before, state_.table(partition.id));
}

void CatalogTables::catch_up(const TopicPartition& partition, Catalog::Done done) {
  requests_.submit({.where = partition,
                    .is_ready = [this, partition] { return is_loaded(partition); },
                    .done = std::move(done)});
}

void CatalogTables::write(const NamedPartition& partition, std::vector<RemoteSegment> segments,
                          Catalog::Done done) {
  std::map<Uuid, SegmentState> wanted;
  for (const RemoteSegment& segment : segments) wanted[segment.id] = segment.state;
  auto check = [this, id = partition.id, wanted = std::move(wanted),
                done = std::move(done)](const Status& status) mutable {
    if (!status) return done(status);
    for (const auto& [segment, state] : wanted) {
      const RemoteSegment* now = state_.find(id, segment);
      if (now && now->state < state)
        return done(fail(ErrorCode::kRequestTimedOut,
                         fmt::format("{} has lost the record", kRemoteLogMetadataTopic)));
      if (state <= SegmentState::kCopyFinished && (!now || now->state > SegmentState::kCopyFinished))
        return done(fail(ErrorCode::kInvalidRecord,
                         fmt::format("the segment {} was deleted during its upload", segment.text())));
    }
    done({});
  };
  requests_.submit({.where = partition.id,
                    .records = records_for(partition, std::move(segments), false),
                    .is_ready = [this, id = partition.id] { return is_loaded(id); },
                    .done = std::move(check)});
}

std::vector<std::string> CatalogTables::records_for(const NamedPartition& partition,
                                                    std::vector<RemoteSegment> segments,
                                                    bool may_revive) const {
  std::vector<std::string> records;
  for (RemoteSegment& segment : segments) {
    ASSERT(segment.is_valid(), "Kafka can read every record that is written");
    while (segment.epochs.size() > 1 && segment.epochs.back().start > segment.end_offset)
      segment.epochs.pop_back();  // from add_later_epoch()
    segment.broker = parts_.self;
    segment.event_timestamp = parts_.runtime.clock().wall_ms();
    const SegmentState state = std::exchange(segment.state, SegmentState::kCopyStarted);
    // An update of an unknown segment has no effect, but its objects may exist.
    const bool revives =
        (may_revive || state == SegmentState::kDeleteStarted) && !state_.find(partition.id, segment.id);
    if (state == SegmentState::kCopyStarted || revives)
      records.push_back(encode_segment_record(partition, segment));
    segment.state = state;
    if (state != SegmentState::kCopyStarted) records.push_back(encode_update_record(partition, segment));
  }
  return records;
}

void CatalogTables::on_record(SegmentRecord record) {
  if (const TopicPartition& id = record.partition.id; is_loaded(id))
    before_.try_emplace(id, state_.table(id));
  state_.apply(std::move(record));
}

void CatalogTables::publish() {
  std::erase_if(before_, [&](const auto& entry) {
    if (!is_loaded(entry.first)) return false;
    listener_(entry.first, entry.second, state_.table(entry.first));
    return true;
  });
  requests_.on_progress();
}

void CatalogTables::on_reset(std::optional<size_t> shard) {
  NamedTables(state_.tables()).for_each([&](const TopicPartition& id, const NamedTable& named) {
    if (shard && topic_.shard_of(id) != shard) return;
    before_.try_emplace(id, named.table);
    named.table.for_each([&](const RemoteSegment& segment) {
      const RemoteSegment* earlier = lost_.find(id, segment.id);
      if (!earlier || earlier->state < segment.state) lost_.put({named.topic, id}, segment);
    });
    state_.erase(id);
  });
  requests_.on_reset(shard);
  if (shard) {
    loads_.erase(*shard);
    return load(*shard);
  }
  loads_.clear();
  started_ = false;  // on_image() is running, and starts again
}

void CatalogTables::load(size_t shard) {
  requests_.submit({.where = shard, .done = loads_[shard].lifetime.guard([this, shard](const Status& status) {
                      status ? find_missing(shard) : load(shard);
                    })});
}

void CatalogTables::find_missing(size_t shard) {
  Load& load = loads_[shard];
  load.missing.clear();
  load.error.clear();
  lost_.tables().for_each([&](const TopicPartition& id, const NamedTable& named) {
    if (topic_.shard_of(id) != shard) return;
    named.table.for_each([&](const RemoteSegment& segment) {
      const RemoteSegment* now = state_.find(id, segment.id);
      if (!now || now->state < segment.state)
        load.missing.emplace_back(NamedPartition{named.topic, id}, segment);
    });
  });
  std::ranges::reverse(load.missing);
  if (!load.missing.empty())
    parts_.runtime.logger().limited(
        io::Level::kWarn, "tiered",
        fmt::format("{}-{} has lost the records of {} segments. Writing back those that were not deleted",
                    kRemoteLogMetadataTopic, shard, load.missing.size()));
  write_back_missing(shard);
}

void CatalogTables::write_back_missing(size_t shard) {
  constexpr size_t kAtOnce = 4;
  Load& load = loads_[shard];
  if (load.missing.empty()) return finish_load(shard);
  load.calls.clear();
  for (; load.waiting < kAtOnce && !load.missing.empty(); ++load.waiting, load.missing.pop_back()) {
    const auto& next = load.missing.back();
    const auto on_probed = [this, shard, next](const ports::StoreResult<Presence>& presence) {
      if (!presence)
        return on_written_back(shard, fail(ErrorCode::kKafkaStorageError, presence.error().message));
      write_back(shard, next.first, next.second, *presence == Presence::kGone);
    };
    load.calls.push_back(
        probe_segment(store_, parts_.options.key_prefix, next.first, next.second, on_probed));
  }
}

void CatalogTables::write_back(size_t shard, const NamedPartition& partition, const RemoteSegment& segment,
                               bool is_gone) {
  // This broker's knowledge may be old: the segment may have been deleted since.
  if (segment.state == SegmentState::kCopyFinished && is_gone) return on_written_back(shard, {});
  requests_.submit({.where = shard,
                    .records = records_for(partition, {segment}, true),
                    .done = loads_[shard].lifetime.guard(
                        [this, shard](const Status& status) { on_written_back(shard, status); })});
}

void CatalogTables::on_written_back(size_t shard, const Status& status) {
  Load& load = loads_[shard];
  if (!status) load.error = shard_failure("recover", shard, status.error());
  if (--load.waiting > 0) return;
  if (load.error.empty()) return write_back_missing(shard);
  load.retry =
      parts_.runtime.tier_lane().after(parts_.options.task_interval, [this, shard] { this->load(shard); });
}

void CatalogTables::finish_load(size_t shard) {
  loads_.erase(shard);
  NamedTables(lost_.tables()).for_each([&](const TopicPartition& id, const NamedTable&) {
    if (topic_.shard_of(id) == shard) lost_.erase(id);
  });
  if (!is_recovering()) lost_ = {};  // frees its index
  state_.tables().for_each([&](const TopicPartition& id, const NamedTable&) {
    if (topic_.shard_of(id) == shard) before_.try_emplace(id);
  });
  publish();
}

}  // namespace moldau::tiered
