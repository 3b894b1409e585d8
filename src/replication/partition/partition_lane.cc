#include "replication/partition/partition_lane.h"

#include <algorithm>
#include <utility>

#include "replication/partition/lane_fetch.h"

namespace moldau {

PartitionLane::PartitionLane(io::Lane& lane, io::BlockingPool& pool, io::Logger& logger, BrokerId self,
                             size_t open_files, size_t tail_cache_bytes)
    : host_(new PartitionHost{lane, pool, logger, self, FileCache(open_files), TailCache(tail_cache_bytes)}) {
}

PartitionLane::~PartitionLane() {
  for (const auto& [id, partition] : partitions_) partition->drop_callbacks();
  for (const auto& [key, partition] : std::exchange(host_->retiring, {})) partition->drop_callbacks();
}

void PartitionLane::add(std::shared_ptr<Partition> partition) {
  const TopicPartition id = partition->identity().id;
  remove(id);
  offline_.erase(id);
  partitions_.emplace(id, std::move(partition));
}

void PartitionLane::remove(const TopicPartition& id) {
  ++host_->news;
  if (const auto removed = partitions_.extract(id)) removed.mapped()->release_fetches();
}

std::shared_ptr<Partition> PartitionLane::find(const TopicPartition& id) const {
  const auto at = partitions_.find(id);
  return at == partitions_.end() ? nullptr : at->second;
}

void PartitionLane::set_offline(const TopicPartition& id, bool offline) {
  ++host_->news;
  if (offline)
    offline_.insert(id);
  else
    offline_.erase(id);
}

void PartitionLane::start_upkeep(Duration interval) {
  upkeep_ = lane().after(interval, [this, interval] {
    for_each([](const std::shared_ptr<Partition>& partition) { partition->expire_producers(); });
    start_upkeep(interval);
  });
}

void PartitionLane::start_watching_followers() {
  constexpr Duration kMinInterval = std::chrono::milliseconds(10);  // replica.lag.time.max.ms may be 0
  lag_timer_ = lane().after(std::max(host_->max_lag / 2, kMinInterval), [this] {
    for_each([](const std::shared_ptr<Partition>& partition) { partition->shrink_isr(); });
    start_watching_followers();
  });
}

namespace {

// Outcomes of which some come later; calls `done` with the last.
template <class Outcome>
struct Collector {
  std::vector<Outcome> outcomes;
  std::vector<bool> comes_later;
  size_t missing = 1;  // one more than are under way: it can't be done before all have been asked
  std::move_only_function<void(std::vector<Outcome>)> done;

  void finish_one() {
    if (--missing == 0) done(std::move(outcomes));
  }
};

template <class Outcome>
class CollectLater final : public Later<Outcome> {
 public:
  CollectLater(std::shared_ptr<Collector<Outcome>>& collector, size_t count, size_t index)
      : collector_(collector), count_(count), index_(index) {}
  std::move_only_function<void(Outcome)> take() override {
    if (!collector_)
      collector_ =
          std::make_shared<Collector<Outcome>>(std::vector<Outcome>(count_), std::vector<bool>(count_));
    collector_->comes_later[index_] = true;
    ++collector_->missing;
    return [collector = collector_, index = index_](Outcome outcome) {
      collector->outcomes[index] = std::move(outcome);
      collector->finish_one();
    };
  }

 private:
  std::shared_ptr<Collector<Outcome>>& collector_;  // made for the first that comes later: mostly none does
  size_t count_, index_;
};

// Runs `one(index, later)` for each; it gives an outcome, or takes `later` and calls that once there is one.
template <class Outcome, class One>
void collect(size_t count, std::move_only_function<void(std::vector<Outcome>)> done, One&& one) {
  std::vector<Outcome> outcomes(count);
  std::shared_ptr<Collector<Outcome>> collector;
  for (size_t i = 0; i < count; ++i) {
    CollectLater<Outcome> later(collector, count, i);
    if (auto outcome = one(i, later)) outcomes[i] = std::move(*outcome);
  }
  if (!collector) return done(std::move(outcomes));
  for (size_t i = 0; i < count; ++i)
    if (!collector->comes_later[i]) collector->outcomes[i] = std::move(outcomes[i]);
  collector->done = std::move(done);
  collector->finish_one();
}

// Runs `call(later)` once the partition is resumed, in the order of arrival.
template <class Outcome, class Call>
std::nullopt_t after_pause(Partition& partition, Later<Outcome>& later, Call call) {
  partition.when_resumed([&partition, call = std::move(call), done = later.take()]() mutable {
    LaterCallback<Outcome> taken(std::move(done));
    if (auto outcome = call(partition, taken)) taken.take()(std::move(*outcome));
  });
  return std::nullopt;
}

}  // namespace

void PartitionLane::append(const ports::AppendRequest& request, const Indexes& parts,
                           ports::AppendDone done) {
  ASSERT(lane().inside());
  collect<ports::AppendOutcome>(
      parts.size(), std::move(done), [&](size_t i, auto& later) -> std::optional<ports::AppendOutcome> {
        const ports::AppendPart& part = request.parts[parts[i]];
        const auto partition = find(part.partition);
        if (!partition) return ports::AppendOutcome{.error = error_of_missing(part.partition)};
        const AppendCall call{request.frame.span().subspan(part.position, part.size),
                              request.acks,
                              request.produce_version,
                              request.timeout_ms,
                              {request.copies}};
        if (request.transactional_id)
          return partition->append_transactional(call, *request.transactional_id, later);
        return partition->append(call, later);
      });
}

void PartitionLane::write_markers(const std::vector<MarkerPart>& markers, const Indexes& parts,
                                  int32_t timeout_ms, ports::AppendDone done) {
  ASSERT(lane().inside());
  collect<ports::AppendOutcome>(parts.size(), std::move(done),
                                [&](size_t i, auto& later) -> std::optional<ports::AppendOutcome> {
                                  const MarkerPart& part = markers[parts[i]];
                                  const auto partition = find(part.partition);
                                  if (!partition)
                                    return ports::AppendOutcome{.error = error_of_missing(part.partition)};
                                  return partition->append_marker(part.marker, timeout_ms, later);
                                });
}

void PartitionLane::fetch(std::shared_ptr<const ports::FetchRequest> request, Indexes parts, bool first,
                          const std::shared_ptr<FetchWatch>& watch, ports::FetchDone done) {
  ASSERT(lane().inside());
  Finder finder(*this);
  for (const uint32_t index : parts) {
    const TopicPartition& id = request->parts[index].partition;
    if (!watch->before_read(id)) continue;
    if (const auto* partition = finder.find(id))
      (*partition)->add_watch(watch);
    else
      watch->note_change(id, FetchWatch::kAnyBytes, true);  // it may be there when its turn comes
  }
  LaneFetch::start(*this, std::move(request), std::move(parts), first, std::move(done));
}

void PartitionLane::list_offsets(const std::vector<ports::OffsetQuery>& queries, const Indexes& parts,
                                 ports::OffsetsDone done) {
  ASSERT(lane().inside());
  collect<ports::OffsetAnswer>(
      parts.size(), std::move(done), [&](size_t i, auto& later) -> std::optional<ports::OffsetAnswer> {
        const ports::OffsetQuery& query = queries[parts[i]];
        const auto partition = find(query.partition);
        if (!partition) return ports::OffsetAnswer{.error = error_of_missing(query.partition)};
        if (!partition->paused()) return partition->find_offset(query, later);
        return after_pause(*partition, later, [query](Partition& resumed, auto& then) {
          return resumed.find_offset(query, then);
        });
      });
}

std::vector<ports::EpochAnswer> PartitionLane::end_offsets_for_epochs(
    const std::vector<ports::EpochQuery>& queries, const Indexes& parts) const {
  std::vector<ports::EpochAnswer> answers;
  answers.reserve(parts.size());
  for (uint32_t index : parts) {
    const auto partition = find(queries[index].partition);
    answers.push_back(partition ? partition->end_offset_for_epoch(queries[index])
                                : ports::EpochAnswer{.error = error_of_missing(queries[index].partition)});
  }
  return answers;
}

void PartitionLane::delete_records(const std::vector<ports::DeleteQuery>& queries, const Indexes& parts,
                                   ports::DeleteDone done) {
  ASSERT(lane().inside());
  collect<ports::DeleteAnswer>(parts.size(), std::move(done),
                               [&](size_t i, auto& later) -> std::optional<ports::DeleteAnswer> {
                                 const ports::DeleteQuery& query = queries[parts[i]];
                                 const auto partition = find(query.partition);
                                 if (!partition)
                                   return ports::DeleteAnswer{.error = ErrorCode::kNotLeaderOrFollower};
                                 return partition->delete_records_durably(query, later);
                               });
}

std::vector<ports::ProducersAnswer> PartitionLane::describe_producers(
    const std::vector<TopicPartition>& partitions, const Indexes& parts) const {
  std::vector<ports::ProducersAnswer> answers;
  for (uint32_t index : parts) {
    const auto partition = find(partitions[index]);
    answers.push_back(partition ? partition->describe_producers()
                                : ports::ProducersAnswer{ErrorCode::kNotLeaderOrFollower, {}});
  }
  return answers;
}

}  // namespace moldau
