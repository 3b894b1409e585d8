#include "replication/partition/remote_part.h"

#include <algorithm>
#include <utility>

#include "base/planted_bug.h"
#include "base/simulation_hooks.h"

namespace moldau {
namespace {

using RemoteState = ports::RemoteRecords::State;

constexpr size_t kMaxAwaitedReads = 256;  // of one partition

auto is_read_at(Offset offset, bool read_committed) {
  return [=](const PartitionReader::AwaitedRead& read) {
    return read.offset == offset && read.read_committed == read_committed;
  };
}

}  // namespace

bool RemotePart::is_needed(PartitionLane& lane, Partition& partition, const ports::FetchRequest& request,
                           const ports::FetchPart& part, const Limits& limits, ports::FetchOutcome& outcome) {
  if (!lane.host()->remote_logs) {
    // Clients retry this error. OFFSET_OUT_OF_RANGE would make them skip records that still exist.
    outcome = {.error = ErrorCode::kReplicaNotAvailable};
    return false;
  }
  if (partition.paused() || part.offset >= outcome.readable_end ||
      (!limits.min_one_message &&
       std::min<int64_t>(part.max_bytes, limits.max_bytes) < int64_t{kBatchHeaderSize}))
    return false;
  const auto& awaited = partition.reader().awaited_reads();
  if (awaited.size() < kMaxAwaitedReads &&
      std::ranges::none_of(awaited, is_read_at(part.offset, request.read_committed)))
    return true;
  outcome.remote_wait = awaited.back().max_wait;
  return false;
}

void RemotePart::start(PartitionLane& lane, const std::shared_ptr<Partition>& partition,
                       const ports::FetchRequest& request, const ports::FetchPart& part, const Limits& limits,
                       Offset readable_end, Done done) {
  const auto self = std::make_shared<RemotePart>(lane, request, part, limits, std::move(done));
  self->partition_ = partition;
  self->epoch_ = partition->role().epoch();
  self->local_start_ = partition->log().local_start();
  lane.host()->remote_logs->read(
      lane.lane(),
      {partition->reader().remote_range(), part.offset, readable_end,
       std::min<int64_t>(part.max_bytes, limits.max_bytes), limits.min_one_message, request.read_committed},
      [self](ports::RemoteRecords records) { self->on_records(std::move(records)); },
      [weak = self->partition_, is_this = is_read_at(part.offset, request.read_committed)] {
        const std::shared_ptr<Partition> waiting = weak.lock();
        if (waiting && std::erase_if(waiting->reader().awaited_reads(), is_this) > 0)
          waiting->watches().wake_consumers();
      });
}

void RemotePart::on_records(ports::RemoteRecords records) {
  records_ = std::move(records);
  if (const auto partition = partition_.lock(); partition && records_.state == RemoteState::kPending)
    partition->reader().awaited_reads().push_back({part_.offset, request_.read_committed, records_.max_wait});
  if (records_.state == RemoteState::kGap) {
    part_.offset = records_.end;
    part_.last_fetched_epoch = kNoLeaderEpoch;
  }
  complete(nullptr);
}

// The partition may have changed in any way meanwhile, so the fetch is checked again.
void RemotePart::complete(const std::shared_ptr<ColdRead>& answered) {
  const std::shared_ptr<Partition> partition = lane_.find(part_.partition);
  if (!partition) return done_({.error = lane_.error_of_missing(part_.partition)});
  PartitionReader::Read read = partition->reader().read(request_, part_, limits_, answered);
  if (read.not_here) add_records(*partition, answered, read);
  if (!read.cold) return done_(std::move(read.outcome));
  partition->pool().run(
      lane_.lane(), [cold = read.cold] { cold->run(); },
      [self = shared_from_this(), cold = read.cold] { self->complete(cold); });
}

void RemotePart::add_records(Partition& partition, const std::shared_ptr<ColdRead>& answered,
                             PartitionReader::Read& read) {
  ports::FetchOutcome& outcome = read.outcome;
  if (records_.state == RemoteState::kDamaged) {
    outcome = {.error = ErrorCode::kKafkaStorageError};  // as for local damage
    if (is_planted(PlantedBug::kStoreFailureIsOutOfRange)) outcome.error = ErrorCode::kOffsetOutOfRange;
    return;
  }
  const bool outdated = records_.state == RemoteState::kGap || partition_.lock().get() != &partition ||
                        partition.paused() || partition.role().epoch() != epoch_ ||
                        records_.end > outcome.readable_end ||
                        (records_.aborts_may_be_local && partition.log().local_start() != local_start_);
  if (outdated) partition.watches().wake_consumers();
  if (outdated || records_.records.length == 0) {
    outcome.remote_wait = records_.max_wait;
    return;
  }
  outcome.aborted = records_.aborted;
  if (records_.aborts_may_be_local) {
    reached<"tier: a transaction spans both tiers">();
    auto local = partition.log().read({.offset = part_.offset,
                                       .upper_bound = records_.end,
                                       .aborted_transactions = true,
                                       .only_aborted = true},
                                      answered);
    if (!local) {
      outcome = {.error = ErrorCode::kKafkaStorageError};
      return;
    }
    read.cold = std::move(local->cold);
    for (const AbortedTransaction& txn : local->aborted)
      outcome.aborted.push_back({txn.producer_id, txn.first_offset});
  }
  outcome.records = records_.records;
  outcome.copy = records_.copy;
  outcome.first_batch_bytes = records_.first_batch_bytes;
  outcome.more = true;
}

}  // namespace moldau
