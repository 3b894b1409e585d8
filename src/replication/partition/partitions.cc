#include "replication/partition/partitions.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "replication/partition/append_bundler.h"
#include "replication/partition/fetch_wait.h"
#include "replication/partition/scatter.h"

namespace moldau {
namespace {

class Subscription final : public ports::FetchSubscription {
 public:
  Subscription(Partitions& partitions, io::Lane& lane)
      : partitions_(partitions), lane_(lane), cursors_(std::make_shared<FetchCursors>(lane)) {}

  void put(ports::FetchCursor& cursor) override { cursors_->put(cursor); }
  void remove(const ports::FetchCursor& cursor) override { cursors_->remove(cursor.part.partition); }
  void fetch(ports::FetchRequest request, Done done) override {
    ASSERT(lane_.inside());
    FetchWait::start(partitions_, lane_, cursors_, std::move(request), std::move(done));
  }

 private:
  Partitions& partitions_;
  io::Lane& lane_;
  std::shared_ptr<FetchCursors> cursors_;
};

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

void append_on_lane(PartitionLane& lane, const ports::AppendRequest& request,
                    const PartitionLane::Indexes& parts, ports::AppendDone done) {
  ASSERT(lane.lane().inside());
  collect<ports::AppendOutcome>(
      parts.size(), std::move(done), [&](size_t i, auto& later) -> std::optional<ports::AppendOutcome> {
        const ports::AppendPart& part = request.parts[parts[i]];
        const auto partition = lane.find(part.partition);
        if (!partition) return ports::AppendOutcome{.error = lane.error_of_missing(part.partition)};
        const AppendCall call{request.frame.span().subspan(part.position, part.size),
                              request.acks,
                              request.produce_version,
                              request.timeout_ms,
                              {request.copies}};
        if (request.transactional_id)
          return partition->verifier().append(call, *request.transactional_id, later);
        return partition->appender().append(call, later);
      });
}

// The error for a replica whose log is offline.
enum class IfOffline { kStorageError, kNotLeader };

// Runs `call(partition, part, later)` for each part on its partition's lane, as collect() does, then `done` on `from`.
template <class Part, class Outcome, class Call>
void call_each(Partitions& all, io::Lane& from, std::vector<Part> parts, IfOffline if_offline,
               std::move_only_function<void(std::vector<Outcome>)> done, Call call) {
  auto by_lane = split(parts, all);
  const size_t count = parts.size();
  auto on_lane = [parts = std::move(parts), if_offline, call](PartitionLane& lane, const auto& indexes,
                                                              auto lane_done) {
    ASSERT(lane.lane().inside());
    const auto one = [&](size_t i, Later<Outcome>& later) -> std::optional<Outcome> {
      const Part& part = parts[indexes[i]];
      if (const auto partition = lane.find(part.partition)) return call(*partition, part, later);
      if (if_offline == IfOffline::kNotLeader) return Outcome{.error = ErrorCode::kNotLeaderOrFollower};
      return Outcome{.error = lane.error_of_missing(part.partition)};
    };
    collect<Outcome>(indexes.size(), std::move(lane_done), one);
  };
  scatter<Outcome>(from, all, std::move(by_lane), count, std::move(done), std::move(on_lane));
}

}  // namespace

Partitions::Partitions(std::vector<std::unique_ptr<PartitionLane>> lanes) : lanes_(std::move(lanes)) {
  for (const auto& lane : lanes_) bundlers_.push_back(std::make_shared<AppendBundler>(lane->lane(), *this));
}

size_t Partitions::lane_of(const TopicPartition& id) const {
  // Partitions of one topic go round, so that the load of a topic spreads evenly.
  const size_t topic = static_cast<size_t>(id.topic_id.high ^ id.topic_id.low);
  return (topic + static_cast<size_t>(id.partition.value)) % lanes_.size();
}

void Partitions::append(io::Lane& from, ports::AppendRequest request, ports::AppendDone done) {
  const auto index = static_cast<size_t>(from.index());
  if (index < lanes_.size() && &lanes_[index]->lane() == &from)
    return bundlers_[index]->append(std::move(request), std::move(done));
  scatter_append(from, std::move(request), std::move(done));
}

void Partitions::scatter_append(io::Lane& from, ports::AppendRequest request, ports::AppendDone done) {
  auto by_lane = split(request.parts, *this);
  const size_t count = request.parts.size();
  const size_t lanes = by_lane.size();
  scatter<ports::AppendOutcome>(
      from, *this, std::move(by_lane), count, std::move(done),
      [request = std::move(request), lanes_left = lanes](
          PartitionLane& lane, const PartitionLane::Indexes& parts, ports::AppendDone lane_done) mutable {
        append_on_lane(lane, request, parts, std::move(lane_done));
        // The batches are in the logs. A wait for acknowledgements must not keep the receive chunk.
        if (std::atomic_ref(lanes_left).fetch_sub(1, std::memory_order_acq_rel) == 1)
          request.frame = Buffer{};
      });
}

void Partitions::write_markers(io::Lane& from, std::vector<MarkerPart> markers, int32_t timeout_ms,
                               ports::AppendDone done) {
  call_each(*this, from, std::move(markers), IfOffline::kStorageError, std::move(done),
            [timeout_ms](Partition& partition, const MarkerPart& part, auto& later) {
              return partition.appender().append_marker(part.marker, timeout_ms, later);
            });
}

std::unique_ptr<ports::FetchSubscription> Partitions::subscribe(io::Lane& from) {
  return std::make_unique<Subscription>(*this, from);
}

void Partitions::list_offsets(io::Lane& from, std::vector<ports::OffsetQuery> queries,
                              ports::OffsetsDone done) {
  call_each(*this, from, std::move(queries), IfOffline::kStorageError, std::move(done),
            [](Partition& partition, const ports::OffsetQuery& query, auto& later) {
              return partition.reader().find_offset(query, later);
            });
}

void Partitions::end_offsets_for_epochs(io::Lane& from, std::vector<ports::EpochQuery> queries,
                                        ports::EpochsDone done) {
  call_each(*this, from, std::move(queries), IfOffline::kStorageError, std::move(done),
            [](Partition& partition, const ports::EpochQuery& query, auto&) {
              return partition.reader().end_offset_for_epoch(query);
            });
}

void Partitions::delete_records(io::Lane& from, std::vector<ports::DeleteQuery> queries,
                                ports::DeleteDone done) {
  call_each(*this, from, std::move(queries), IfOffline::kNotLeader, std::move(done),
            [](Partition& partition, const ports::DeleteQuery& query, auto& later) {
              return partition.checkpoint().delete_records_durably(query, later);
            });
}

void Partitions::describe_producers(io::Lane& from, std::vector<TopicPartition> partitions,
                                    ports::ProducersDone done) {
  struct Part {  // what split() looks at
    TopicPartition partition;
  };
  std::vector<Part> parts_of_all;
  for (const TopicPartition& id : partitions) parts_of_all.push_back({id});
  call_each(*this, from, std::move(parts_of_all), IfOffline::kNotLeader, std::move(done),
            [](Partition& partition, const Part&, auto&) { return partition.reader().describe_producers(); });
}

}  // namespace moldau
