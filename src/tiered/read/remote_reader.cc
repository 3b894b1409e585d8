#include "tiered/read/remote_reader.h"

#include <deque>

#include <fmt/format.h>

#include <algorithm>
#include <list>

#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "config/value.h"
#include "metadata/cluster_image.h"
#include "metadata/topic_names.h"
#include "tiered/catalog/deletion_check.h"
#include "tiered/read/disputed_segments.h"
#include "tiered/read/upload_searches.h"

namespace moldau::tiered {
namespace {

using ReadState = ports::RemoteRecords::State;

constexpr int64_t kReadBlockBytes = 4 << 20;
constexpr int64_t kReadDownloadBytes = 34 << 20;
constexpr int64_t kRestartDownloadBytes = 8 << 20;

// A callback that may be called on any lane, and runs on `lane`.
template <class... Args>
std::move_only_function<void(Args...)> posting_to(io::Lane& lane,
                                                  std::move_only_function<void(Args...)> callback) {
  return [&lane, callback = std::move(callback)](Args... args) mutable {
    lane.post([callback = std::move(callback), values = std::tuple<Args...>(std::move(args)...)]() mutable {
      std::apply(callback, std::move(values));
    });
  };
}

// The brokers create the catalog with the first topic that has this key.
bool expects_catalog(const ClusterImage& image, const std::string& topic) {
  const std::string* enabled = image.config(ConfigType::kTopic, topic, "remote.storage.enable");
  return enabled && config::parse_boolean(*enabled) == true;
}

// The segment with the latest epoch, up to that of `first`, that has the offset before it.
const RemoteSegment* segment_before(const SegmentTable& table, const OffsetAndEpoch& first) {
  const Offset last = first.offset - int64_t{1};
  const RemoteSegment* best = nullptr;
  int left = 64;  // segments to look at
  table.for_each_finished(last, [&](const RemoteSegment& segment) {
    const auto epoch = segment.epochs.front().start <= last ? segment.epoch_at(last) : std::nullopt;
    if (epoch && *epoch <= first.epoch && (!best || epoch > best->epoch_at(last))) best = &segment;
    return --left > 0;
  });
  return best;
}

// For a segment that is given up. The catalog has the epochs, and the producers are forgotten.
ports::RestartState state_from_catalog(const SegmentTable& table, const RemoteSegment& lost) {
  ports::EpochStarts epochs;  // the latest first
  for (const RemoteSegment* segment = &lost; segment;
       segment = epochs.empty() ? nullptr : segment_before(table, epochs.back())) {
    for (auto entry = segment->epochs.rbegin(); entry != segment->epochs.rend(); ++entry) {
      if (entry->start >= (epochs.empty() ? lost.next_offset() : epochs.back().offset)) continue;
      if (!epochs.empty() && epochs.back().epoch == entry->epoch) epochs.pop_back();
      epochs.push_back({entry->start, entry->epoch});
    }
  }
  std::ranges::reverse(epochs);
  return {lost.next_offset(), std::move(epochs), ""};
}

}  // namespace

struct RemoteReader::Started {
  Started(RemoteReader& reader, ports::ObjectStore& bucket, Catalog& source)
      : catalog(source),
        store(bucket),
        uploads(reader.runtime_, store, source, reader.key_prefix_),
        objects(reader.runtime_, store, reader.key_prefix_, kReadDownloadBytes, reader.report_),
        restart_objects(reader.runtime_, store, reader.key_prefix_, kRestartDownloadBytes, reader.report_),
        segments(reader.runtime_, objects, reader.cache_, reader.report_,
                 internal_limit("tier: bytes of a block", kReadBlockBytes, 256)) {
    objects.queue().use_buffers(reader.cache_.spare_buffers());
  }

  Catalog& catalog;
  ports::ObjectStore& store;
  std::list<DeletionCheck> deletions;
  UploadSearches uploads;
  SegmentObjects objects;
  SegmentObjects restart_objects;  // neither consumers nor their quota delay a follower
  OpenSegments segments;
  DisputedSegments disputes{catalog, restart_objects};
};

struct RemoteReader::Reading {
  ports::RemoteRead request;
  ReadDone done;
  io::Task retry;
};

struct RemoteReader::Searching {
  Search query;
  SearchDone done;
  Offset next;
  io::Timer deadline;
  ports::OffsetAnswer best{};
  bool trusts_time_index = true;
};

struct RemoteReader::Restarting {
  std::string topic;
  std::deque<SharedSegment> candidates;
  RestartDone done;
};

RemoteReader::RemoteReader(Parts parts)
    : runtime_(parts.runtime),
      lane_(runtime_.tier_lane()),
      key_prefix_(parts.options.key_prefix),
      cache_bytes_(parts.options.cache_bytes),
      log_directories_(std::move(parts.log_directories)),
      cache_(runtime_, parts.reserves),
      confirmed_(runtime_, parts.options) {}

RemoteReader::~RemoteReader() = default;

void RemoteReader::start(ports::ObjectStore& store, Catalog& catalog) {
  if (closed_) return;
  started_ = std::make_unique<Started>(*this, store, catalog);
  cache_.start(log_directories_, cache_bytes_);
  confirmed_.start(store, catalog);
  set_limits(limits_);
  catalog.subscribe(
      [this](const TopicPartition& partition, const SegmentTable& before, const SegmentTable& now) {
        publish(partition, now);
        now.for_each_removed_since(before, [this](const RemoteSegment& segment) {
          started_->segments.forget(segment.id);
          started_->disputes.forget(segment.id);
        });
      });
  for (io::Task& retry : std::exchange(early_retries_, {})) retry();
}

void RemoteReader::set_topics(TopicNames names) {
  topic_names_ = std::move(names);
  const std::lock_guard lock(tables_mutex_);
  for (auto at = tables_.begin(); at != tables_.end();) {
    const Uuid topic = at->first.topic_id;
    const auto end = tables_.upper_bound({topic, PartitionId(INT32_MAX)});
    at = topic_names_(topic) ? end : tables_.erase(at, end);
  }
}

void RemoteReader::apply(std::shared_ptr<const ClusterImage> image, BrokerId self) {
  image_ = image;
  confirmed_.keep_partitions([&](const TopicPartition& id) {
    const PartitionRegistration* partition = image->partition(id);
    return partition && partition->replicas.contains(self);
  });
  report_.keep_topics([&](const std::string& name) { return image->topic(name) != nullptr; });
  set_skip_lists([image](const std::string& topic) {
    return image->config(ConfigType::kTopic, topic, config::kRemoteSkippedOffsets);
  });
  set_topics([image = std::move(image)](const Uuid& id) {
    const TopicImage* topic = image->topic(id);
    return topic ? &topic->name : nullptr;
  });
}

void RemoteReader::set_limits(const config::TierLimits& limits) {
  limits_ = limits;
  if (is_running()) started_->objects.queue().set_limits(limits.downloads, limits.fetch_bytes_per_second);
}

void RemoteReader::add_status(ports::TierStatus& status) const {
  report_.add_to(status);
  if (started_) started_->uploads.add_to(status);
  if (status.read_error.empty()) status.read_error = confirmed_.error();
  status.cache_bytes = cache_.disk_bytes();
  status.cache_limit_bytes = cache_.limit();
}

// Reads that are in the pool still respond, because their fetches wait for them.
void RemoteReader::close() {
  closed_ = true;
  while (!searches_.empty()) end_search(searches_.begin()->first, {ErrorCode::kNotLeaderOrFollower});
  cache_.close();
  confirmed_.close();
  if (!started_) return;
  started_->deletions.clear();
  started_->uploads.close();
  started_->segments.close();
  started_->objects.close();
  started_->restart_objects.close();
}

// ---- metadata

void RemoteReader::publish(const TopicPartition& partition, const SegmentTable& table) const {
  const std::lock_guard lock(tables_mutex_);
  tables_[partition] = table;
}

std::optional<SegmentTable> RemoteReader::published(const TopicPartition& partition) const {
  {
    const std::lock_guard lock(tables_mutex_);
    if (const auto found = tables_.find(partition); found != tables_.end()) return found->second;
  }
  // The catalog does not announce empty tables.
  lane_.post(lifetime_.guard([this, partition] {
    if (!is_running()) return;
    if (const auto loaded = started_->catalog.table(partition)) publish(partition, *loaded);
  }));
  return std::nullopt;
}

std::optional<Offset> RemoteReader::covered_end(const TopicPartition& partition,
                                                const ports::EpochStarts& epochs, Offset from) const {
  const std::optional<SegmentTable> table = published(partition);
  if (!table) return std::nullopt;
  if (is_planted(PlantedBug::kDeletesBeforeUpload))
    table->for_each_unfinished(
        [&](const RemoteSegment& segment) { from = std::max(from, segment.next_offset()); });
  return table->covered_until(epoch_history_of(epochs), from);
}

std::optional<bool> RemoteReader::has_segments(const TopicPartition& partition, Offset from) const {
  const std::optional<SegmentTable> table = published(partition);
  if (!table) return std::nullopt;
  bool found = false;
  table->for_each_finished(from, [&](const RemoteSegment& /*segment*/) {
    found = true;
    return false;
  });
  return found;
}

Offset RemoteReader::confirmed_end(const TopicPartition& partition, const ports::EpochStarts& epochs,
                                   Offset local_start) {
  if (is_planted(PlantedBug::kDeletesBeforeUpload)) return Offset(INT64_MAX);
  const std::vector<EpochEntry> epoch_history = epoch_history_of(epochs);
  lane_.post(lifetime_.guard([this, partition, epoch_history, local_start] {
    const std::string* topic = topic_names_(partition.topic_id);
    if (!topic || !is_running()) return;
    confirmed_.track({*topic, partition}, epoch_history, local_start);
    started_->disputes.examine({*topic, partition}, epoch_history, local_start);
  }));
  return std::min(confirmed_.table(partition).covered_until(epoch_history, local_start),
                  published(partition).value_or(SegmentTable()).stored_until(epoch_history, local_start));
}

void RemoteReader::recheck(io::Lane& from, Recheck request, RecheckDone done) {
  lane_.post(lifetime_.guard([this, request, done = posting_to(from, std::move(done))]() mutable {
    if (is_planted(PlantedBug::kDeletesBeforeUpload)) return done(request.end);
    if (!is_running()) return done(request.start);
    confirmed_.recheck(request, std::move(done));
  }));
}

std::optional<RemoteView> RemoteReader::view_of(const ports::RemoteRange& range) {
  if (!is_running()) return std::nullopt;
  const std::string* topic = topic_names_(range.partition.topic_id);
  auto table = started_->catalog.table(range.partition);
  if (!topic || !table) return std::nullopt;
  return RemoteView(started_->segments, started_->disputes, report_, {*topic, range.partition},
                    std::move(*table), range);
}

// ---- fetches

void RemoteReader::read(io::Lane& from, ports::RemoteRead request, ReadDone done, io::Task retry) {
  Reading reading{std::move(request), posting_to(from, std::move(done)), posting_to(from, std::move(retry))};
  lane_.post(
      lifetime_.guard([this, reading = std::move(reading)]() mutable { advance_read(std::move(reading)); }));
}

void RemoteReader::advance_read(Reading reading) {
  const ports::RemoteRead& request = reading.request;
  auto view = view_of(request.range);
  if (!view) return on_miss(std::move(reading), {});
  if (request.stops_at_skipped) view->stop_at_skipped();
  const auto place = view->locate(request.offset);
  if (!place) return on_miss(std::move(reading), place.error());
  if (!place->block) return reading.done({.state = ReadState::kGap, .end = request.range.local_start});
  const SliceLimits limits{place->from, std::min(place->below, request.upper_bound), request.max_bytes,
                           request.min_one_message};
  cache_.pool_of(*place->block)
      .call(
          lane_,
          [&files = runtime_.files(), block = place->block, limits] {
            return slice_block(files, *block, limits);
          },
          lifetime_.guard([this, reading = std::move(reading),
                           at = *place](std::optional<ports::RemoteRecords> slice) mutable {
            on_slice(std::move(reading), at, std::move(slice));
          }));
}

void RemoteReader::on_slice(Reading reading, const RemoteView::Place& place,
                            std::optional<ports::RemoteRecords> slice) {
  ports::RemoteRead& request = reading.request;
  auto view = view_of(request.range);
  if (!view) return on_miss(std::move(reading), {});
  if (!slice) {
    cache_.erase_unreadable(place.key, *place.block);
    return advance_read(std::move(reading));
  }
  if (slice->state == ReadState::kGap && place.below < request.upper_bound) {
    request.offset = place.below;
    return advance_read(std::move(reading));
  }
  if (slice->records.length == 0) return reading.done({.state = ReadState::kRead, .end = request.offset});
  if (request.read_committed && place.block->has_transactions)
    if (const auto added = view->add_aborted(place.from, *slice); !added)
      return on_miss(std::move(reading), added.error());
  const Offset end = slice->end;
  reading.done(std::move(*slice));
  view->read_ahead(place, end);
}

void RemoteReader::on_miss(Reading reading, const OpenSegments::Miss& miss) {
  if (miss.damaged) return reading.done({.state = ReadState::kDamaged});
  reading.done({.state = ReadState::kPending, .max_wait = limits_.fetch_max_wait});
  if (is_running())
    started_->segments.wait(miss, std::move(reading.retry));
  else if (!closed_)
    early_retries_.push_back(std::move(reading.retry));
}

// ---- searches by time

void RemoteReader::search(io::Lane& from, Search query, SearchDone done) {
  lane_.post(lifetime_.guard([this, query = std::move(query),
                              done = posting_to(from, std::move(done))]() mutable {
    constexpr size_t kMaxSearches = 20'000;
    if (!is_running() || searches_.size() >= kMaxSearches) return done({ErrorCode::kReplicaNotAvailable});
    const uint64_t id = ++last_search_;
    const Offset start = query.range.log_start;
    io::Timer deadline = lane_.after(query.timeout.value_or(limits_.list_offsets_timeout),
                                     [this, id] { end_search(id, {ErrorCode::kRequestTimedOut}); });
    searches_[id] =
        std::make_unique<Searching>(Searching{std::move(query), std::move(done), start, std::move(deadline)});
    advance_search(id);
  }));
}

void RemoteReader::advance_search(uint64_t id) {
  if (!searches_.contains(id)) return;
  Searching& searching = *searches_.at(id);
  Search& query = searching.query;
  const auto again = lifetime_.guard([this, id] { advance_search(id); });
  auto view = view_of(query.range);
  if (!view) return started_->segments.wait({}, again);
  if (query.largest) query.timestamp = std::max(query.timestamp, view->max_timestamp());
  const auto place = view->locate(searching.next, query.timestamp, searching.trusts_time_index);
  // Retention may have passed the range. The client's next attempt has the new one.
  if (view->met_hole()) return end_search(id, {ErrorCode::kReplicaNotAvailable});
  if (!place && place.error().damaged) return end_search(id, {ErrorCode::kKafkaStorageError});
  if (!place) return started_->segments.wait(place.error(), again);
  if (!place->block) return end_search(id, searching.best);
  const TimeScan scan{searching.next, place->below, query.timestamp, query.largest, place->mark};
  runtime_.tier_pool().call(
      lane_,
      [&files = runtime_.files(), block = place->block, scan] { return scan_block(files, *block, scan); },
      lifetime_.guard(
          [this, id, at = *place](const std::optional<TimeScanned>& scanned) { on_scan(id, at, scanned); }));
}

void RemoteReader::on_scan(uint64_t id, const RemoteView::Place& place,
                           const std::optional<TimeScanned>& scanned) {
  if (!searches_.contains(id)) return;
  Searching& searching = *searches_.at(id);
  if (!scanned) {
    cache_.erase_unreadable(place.key, *place.block);
  } else if (scanned->mark_is_wrong) {
    searching.trusts_time_index = false;
  } else {
    const ports::OffsetAnswer& found = scanned->found;
    if (found.error != ErrorCode::kNone) return end_search(id, found);
    if (found.offset >= Offset(0)) {
      if (!searching.query.largest || found.timestamp == INT64_MAX) return end_search(id, found);
      searching.best = found;
      searching.query.timestamp = found.timestamp + 1;
    }
    searching.next = std::min(place.block->end, place.below);
  }
  advance_search(id);
}

void RemoteReader::end_search(uint64_t id, ports::OffsetAnswer answer) {
  searches_.extract(id).mapped()->done(answer);
}

// ---- scrubs

void RemoteReader::scrub(io::Lane& from, ScrubStep step, ScrubDone done) {
  lane_.post(
      lifetime_.guard([this, step = std::move(step), done = posting_to(from, std::move(done))]() mutable {
        constexpr Duration kPatience = std::chrono::seconds(30);
        advance_scrub(std::move(step), lane_.clock().now() + kPatience, std::move(done));
      }));
}

void RemoteReader::advance_scrub(ScrubStep step, Instant deadline, ScrubDone done) {
  OpenSegments::Miss miss;
  std::string_view obstacle = "the metadata of remote segments is not loaded";
  if (auto view = view_of(step.range)) {
    if (std::exchange(step.is_first, false)) view->forget_downloads();
    const auto place = view->locate(step.offset);
    if (place && !place->block) return done(Scrubbed{.next = step.range.local_start});
    if (place) {
      view->read_ahead(*place, place->block->end);
      return done(Scrubbed{.next = std::min(place->block->end, place->below), .bytes = place->block->size});
    }
    miss = place.error();
    if (miss.damaged) return done(Scrubbed{.next = view->damage_end(), .damaged = true});
    obstacle = view->met_hole() ? "no remote segment has it"
                                : "the download fails or is too slow; see `moldau tier describe`";
  }
  if (!is_running() || lane_.clock().now() >= deadline)
    return done(fail(ErrorCode::kRequestTimedOut, fmt::format("offset {}: {}", step.offset.value, obstacle)));
  started_->segments.wait(
      miss, lifetime_.guard([this, step = std::move(step), deadline, done = std::move(done)]() mutable {
        advance_scrub(std::move(step), deadline, std::move(done));
      }));
}

// ---- restarts of followers

void RemoteReader::find_uploaded_log(io::Lane& from, const Successor& successor, UploadedLogDone done) {
  lane_.post(lifetime_.guard([this, successor, done = posting_to(from, std::move(done))]() mutable {
    const std::string* topic = topic_names_(successor.partition.topic_id);
    if (!is_running() || !topic || !image_)
      return done(fail(ErrorCode::kReplicaNotAvailable, "the metadata of remote segments is not loaded yet"));
    // After a recovery every topic may be tiered. The catalog answers for those that are not configured so.
    const bool asks_store = successor.asks_store && expects_catalog(*image_, *topic);
    if (image_->topic(kRemoteLogMetadataTopic) || asks_store)
      return started_->uploads.start(*topic, {successor.partition, successor.epoch, asks_store},
                                     std::move(done));
    done(std::optional<UploadedLog>());
  }));
}

bool RemoteReader::has_restart_state(const TopicPartition& partition, LeaderEpoch epoch,
                                     Offset offset) const {
  if (is_planted(PlantedBug::kDeletesBeforeUpload)) return true;
  const SegmentTable table = published(partition).value_or(SegmentTable());
  const std::vector<EpochEntry> epoch_history{{epoch, offset}};
  // Only this broker may know a segment's later epochs.
  return std::ranges::any_of(segments_at(table, epoch_history, offset), [&](const RemoteSegment* segment) {
    return segment->epoch_at(segment->end_offset) >= epoch;
  });
}

void RemoteReader::restart_state(io::Lane& from, const TopicPartition& partition, LeaderEpoch epoch,
                                 Offset offset, RestartDone done) {
  lane_.post(lifetime_.guard([this, partition, epoch, offset,
                              done = posting_to(from, std::move(done))]() mutable {
    const std::string* topic = topic_names_(partition.topic_id);
    const auto table = is_running() ? started_->catalog.table(partition) : std::nullopt;
    if (!topic || !table)
      return done(fail(ErrorCode::kReplicaNotAvailable, "the metadata of remote segments is not loaded yet"));
    if (epoch == kNoLeaderEpoch) {
      constexpr size_t kMaxChecks = 32;
      std::list<DeletionCheck>& checks = started_->deletions;
      if (checks.size() >= kMaxChecks)
        return done(fail(ErrorCode::kReplicaNotAvailable, "other partitions are being checked"));
      const auto check = checks.emplace(checks.end(), started_->store, key_prefix_, *table,
                                        DeletionCheck::Gap{{*topic, partition}, offset, offset});
      return check->start([&checks, check, done = std::move(done)](const Status& deleted) mutable {
        checks.erase(check);
        done(deleted ? fail(ErrorCode::kOffsetOutOfRange, "the offset has no leader epoch")
                     : std::unexpected(deleted.error()));
      });
    }
    ++report_.counters(*topic).restart_requests;
    Restarting restart{*topic, {}, std::move(done)};
    const std::vector<EpochEntry> epoch_history{{epoch, offset}};
    for (const RemoteSegment* segment : segments_at(*table, epoch_history, offset))
      restart.candidates.push_back(
          std::make_shared<NamedSegment>(NamedSegment{{*topic, partition}, *segment}));
    advance_restart(std::move(restart), {ErrorCode::kReplicaNotAvailable,
                                         fmt::format("no remote segment has offset {} in leader epoch {}",
                                                     offset.value, epoch.value)});
  }));
}

void RemoteReader::advance_restart(Restarting restart, Error error) {
  if (restart.candidates.empty()) {
    ++report_.counters(restart.topic).restart_errors;
    return restart.done(std::unexpected(std::move(error)));
  }
  const SharedSegment named = restart.candidates.front();
  restart.candidates.pop_front();
  started_->restart_objects.get_indexes(
      named, [this, named, restart = std::move(restart)](const Result<SegmentObjects::Indexes>& got,
                                                         io::Task release) mutable {
        auto state = got ? read_restart_state(named->segment, got->manifest, as_bytes(got->object))
                         : std::unexpected(got.error());
        if (state) {
          report_.clear_damage({named->segment.id, kIndexesPosition}, 0);
          restart.done(std::move(state));
          return release();
        }
        const auto table = started_->catalog.table(named->partition.id);
        const RemoteSegment* now = table ? table->get(named->segment.end_offset, named->segment.id) : nullptr;
        if (now && now->state == SegmentState::kCopyFinished &&
            (got || got.error().code == ErrorCode::kCorruptMessage))
          started_->restart_objects.report_damage(*named, got ? kIndexesPosition : kManifestPosition,
                                                  state.error().message);
        if (table && restart.candidates.empty() && report_.is_given_up(named->segment.id)) {
          restart.done(state_from_catalog(*table, named->segment));
          return release();
        }
        advance_restart(
            std::move(restart),
            {state.error().code, fmt::format("the remote segment at offset {}: {}",
                                             named->segment.start_offset.value, state.error().message)});
        release();
      });
}

}  // namespace moldau::tiered
