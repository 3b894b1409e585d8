#include "replication/partition/lane_fetch.h"

#include <algorithm>
#include <array>
#include <utility>

#include "replication/partition/remote_part.h"

namespace moldau {
namespace {

// Reads the outcome's records into memory and releases their file.
void copy_records(ports::FetchOutcome& outcome) {
  outcome.copy = Buffer::allocate(static_cast<size_t>(outcome.records.length));
  const auto read =
      std::exchange(outcome.records.file, nullptr)->read_at(outcome.records.position, outcome.copy.span());
  if (!read)
    outcome = {.error = ErrorCode::kKafkaStorageError};
  else if (*read < outcome.copy.size())  // the log was truncated, which only a follower does
    outcome = {.error = ErrorCode::kNotLeaderOrFollower};
}

}  // namespace

void LaneFetch::start(PartitionLane& lane, std::shared_ptr<const ports::FetchRequest> request,
                      PartitionLane::Indexes parts, bool first, ports::FetchDone done) {
  std::make_shared<LaneFetch>(lane, std::move(request), std::move(parts), first, std::move(done))->run();
}

LaneFetch::LaneFetch(PartitionLane& lane, std::shared_ptr<const ports::FetchRequest> request,
                     PartitionLane::Indexes parts, bool first, ports::FetchDone done)
    : lane_(lane),
      request_(std::move(request)),
      parts_(std::move(parts)),
      first_(first),
      done_(std::move(done)),
      left_(request_->max_bytes),
      left_to_inline_(std::min(kMaxInlined, static_cast<int64_t>(lane.host()->tail_cache.capacity() / 4))) {
  outcomes_.reserve(parts_.size());
}

void LaneFetch::run() {
  while (outcomes_.size() < parts_.size()) {
    const auto partition = lane_.find(request_->parts[parts_[outcomes_.size()]].partition);
    if (!read_next(partition, nullptr)) return;
  }
  warm(0);
}

bool LaneFetch::read_next(const std::shared_ptr<Partition>& partition,
                          const std::shared_ptr<ColdRead>& answered) {
  const ports::FetchPart& part = request_->parts[parts_[outcomes_.size()]];
  if (!partition) {
    outcomes_.push_back({.error = lane_.error_of_missing(part.partition)});
    return true;
  }
  const bool copies = request_->files && !request_->files->has_room();
  const int64_t left = copies ? std::min(left_, left_to_copy_) : left_;
  const PartitionReader::ReadLimits limits{.max_bytes = std::max<int64_t>(left, 0),
                                           .min_one_message = !found_,
                                           .first = first_,
                                           .max_copied = left_to_inline_};
  auto read = partition->reader().read(*request_, part, limits, answered);
  if (read.cold) {
    partition->pool().run(
        lane_.lane(), [cold = read.cold] { cold->run(); },
        [self = shared_from_this(), id = part.partition, cold = read.cold] {
          if (self->read_next(self->lane_.find(id), cold)) self->run();
        });
    return false;
  }
  if (read.not_here && RemotePart::is_needed(lane_, *partition, *request_, part, limits, read.outcome)) {
    RemotePart::start(lane_, partition, *request_, part, limits, read.outcome.readable_end,
                      [self = shared_from_this(), copies](ports::FetchOutcome outcome) {
                        if (self->add(std::move(outcome), copies)) self->run();
                      });
    return false;
  }
  return add(std::move(read.outcome), copies);
}

bool LaneFetch::add(ports::FetchOutcome&& outcome, bool copies) {
  found_ = found_ || outcome.records.length > 0;
  left_ -= outcome.records.length;
  io::FileRange& records = outcomes_.emplace_back(std::move(outcome)).records;
  if (records.length == 0) records.file = nullptr;
  if (!records.file) {
    left_to_inline_ -= records.length;
  } else if (copies) {
    return copy_last();
  } else if (records.length <= std::min(left_to_inline_, kMaxReadInline) && records.cached()) {
    left_to_inline_ -= records.length;
    copy_records(outcomes_.back());
  } else if (request_->files) {
    records.file = request_->files->count(std::move(records.file));
  }
  return true;
}

io::BlockingPool& LaneFetch::pool_of(size_t outcome) const {
  const auto partition = lane_.find(request_->parts[parts_[outcome]].partition);
  return partition ? partition->pool() : lane_.host()->pool;
}

bool LaneFetch::copy_last() {
  ports::FetchOutcome& outcome = outcomes_.back();
  left_to_copy_ -= outcome.records.length;
  if (outcome.records.cached()) {
    copy_records(outcome);
    return true;
  }
  // The lane doesn't touch outcomes_ until the pool is done.
  pool_of(outcomes_.size() - 1)
      .run(
          lane_.lane(), [&outcome] { copy_records(outcome); }, [self = shared_from_this()] { self->run(); });
  return false;
}

// sendfile of a page that isn't in memory would hold up every connection of the lane: the pool reads it
// first.
void LaneFetch::warm(size_t from) {
  for (size_t i = from; i < outcomes_.size(); ++i) {
    const io::FileRange& range = outcomes_[i].records;
    if (!range.file || range.cached()) continue;
    pool_of(i).run(
        lane_.lane(), [range] { io::read_into_cache(range); },
        [self = shared_from_this(), i] { self->warm(i + 1); });
    return;
  }
  done_(std::move(outcomes_));
}

}  // namespace moldau
