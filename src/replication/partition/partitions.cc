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
  auto lanes = std::ranges::count_if(by_lane, [](const auto& parts) { return !parts.empty(); });
  scatter<ports::AppendOutcome>(
      from, *this, std::move(by_lane), count, std::move(done),
      [request = std::move(request), lanes_left = lanes](
          PartitionLane& lane, const PartitionLane::Indexes& parts, ports::AppendDone lane_done) mutable {
        lane.append(request, parts, std::move(lane_done));
        // The batches are in the logs. A wait for acknowledgements must not keep the receive chunk.
        if (std::atomic_ref(lanes_left).fetch_sub(1, std::memory_order_acq_rel) == 1)
          request.frame = Buffer{};
      });
}

void Partitions::write_markers(io::Lane& from, std::vector<MarkerPart> markers, int32_t timeout_ms,
                               ports::AppendDone done) {
  auto by_lane = split(markers, *this);
  const size_t count = markers.size();
  scatter<ports::AppendOutcome>(
      from, *this, std::move(by_lane), count, std::move(done),
      [markers = std::move(markers), timeout_ms](PartitionLane& lane, const PartitionLane::Indexes& parts,
                                                 ports::AppendDone lane_done) {
        lane.write_markers(markers, parts, timeout_ms, std::move(lane_done));
      });
}

std::unique_ptr<ports::FetchSubscription> Partitions::subscribe(io::Lane& from) {
  return std::make_unique<Subscription>(*this, from);
}

void Partitions::list_offsets(io::Lane& from, std::vector<ports::OffsetQuery> queries,
                              ports::OffsetsDone done) {
  auto by_lane = split(queries, *this);
  const size_t count = queries.size();
  scatter<ports::OffsetAnswer>(
      from, *this, std::move(by_lane), count, std::move(done),
      [queries = std::move(queries)](PartitionLane& lane, const PartitionLane::Indexes& parts,
                                     ports::OffsetsDone lane_done) {
        lane.list_offsets(queries, parts, std::move(lane_done));
      });
}

void Partitions::end_offsets_for_epochs(io::Lane& from, std::vector<ports::EpochQuery> queries,
                                        ports::EpochsDone done) {
  auto by_lane = split(queries, *this);
  const size_t count = queries.size();
  scatter<ports::EpochAnswer>(
      from, *this, std::move(by_lane), count, std::move(done),
      [queries = std::move(queries)](PartitionLane& lane, const PartitionLane::Indexes& parts,
                                     ports::EpochsDone lane_done) {
        lane_done(lane.end_offsets_for_epochs(queries, parts));
      });
}

void Partitions::delete_records(io::Lane& from, std::vector<ports::DeleteQuery> queries,
                                ports::DeleteDone done) {
  auto by_lane = split(queries, *this);
  const size_t count = queries.size();
  scatter<ports::DeleteAnswer>(
      from, *this, std::move(by_lane), count, std::move(done),
      [queries = std::move(queries)](PartitionLane& lane, const PartitionLane::Indexes& parts,
                                     ports::DeleteDone lane_done) {
        lane.delete_records(queries, parts, std::move(lane_done));
      });
}

void Partitions::describe_producers(io::Lane& from, std::vector<TopicPartition> partitions,
                                    ports::ProducersDone done) {
  struct Part {  // what split() looks at
    TopicPartition partition;
  };
  std::vector<Part> parts_of_all;
  for (const TopicPartition& id : partitions) parts_of_all.push_back({id});
  auto by_lane = split(parts_of_all, *this);
  const size_t count = partitions.size();
  scatter<ports::ProducersAnswer>(
      from, *this, std::move(by_lane), count, std::move(done),
      [partitions = std::move(partitions)](PartitionLane& lane, const PartitionLane::Indexes& parts,
                                           ports::ProducersDone lane_done) {
        lane_done(lane.describe_producers(partitions, parts));
      });
}

}  // namespace moldau
