#include "replication/partition/fetch_wait.h"

#include <algorithm>
#include <utility>

#include "replication/partition/scatter.h"

namespace moldau {

void FetchWait::start(Partitions& partitions, io::Lane& from, std::shared_ptr<FetchCursors> cursors,
                      ports::FetchRequest request, Done done) {
  cursors->begin(request);
  std::make_shared<FetchWait>(partitions, from, std::move(cursors), std::move(request), std::move(done))
      ->read();
}

FetchWait::FetchWait(Partitions& partitions, io::Lane& from, std::shared_ptr<FetchCursors> cursors,
                     ports::FetchRequest request, Done done)
    : partitions_(partitions),
      from_(from),
      cursors_(std::move(cursors)),
      request_(std::move(request)),
      done_(std::move(done)),
      deadline_(from.clock().now() + request_.max_wait) {}

void FetchWait::read() {
  const bool first = std::exchange(first_, false);
  const auto entries = cursors_->next_pass();
  request_.parts.clear();
  if (entries.empty()) return on_read({});
  request_.parts.reserve(entries.size());
  for (const FetchCursors::Entry* entry : entries) request_.parts.push_back(entry->cursor->part);
  scatter<ports::FetchOutcome>(
      from_, partitions_, split(request_.parts, partitions_), request_.parts.size(),
      [self = shared_from_this()](std::vector<ports::FetchOutcome> outcomes) {
        self->on_read(std::move(outcomes));
      },
      [request = std::shared_ptr<const ports::FetchRequest>(shared_from_this(), &request_),
       watch = cursors_->watch(),
       first](PartitionLane& lane, const PartitionLane::Indexes& parts, ports::FetchDone done) {
        lane.fetch(request, parts, first, watch, std::move(done));
      });
}

// Each lane kept to max_bytes by itself, and made the exception of one batch that is larger by itself: together they may
// have gone beyond.
void FetchWait::limit_bytes(std::vector<ports::FetchOutcome>& outcomes) const {
  int64_t left = request_.max_bytes;
  bool found = false;
  for (size_t i = 0; i < outcomes.size(); ++i) {
    ports::FetchOutcome& outcome = outcomes[i];
    const int64_t allowed = std::min<int64_t>(left, request_.parts[i].max_bytes);
    if (found && outcome.first_batch_bytes > allowed) {  // less than a batch is of no use to the client
      outcome.records = {};
      outcome.copy = {};
      outcome.aborted.clear();
    } else if (found && outcome.records.length > allowed) {
      outcome.records.length = allowed;
      outcome.more = true;
    }
    found = found || outcome.records.length > 0;
    left -= outcome.records.length;
  }
}

bool FetchWait::must_answer(const std::vector<ports::FetchOutcome>& outcomes) const {
  int64_t bytes = 0;
  for (const auto& outcome : outcomes) {
    if (outcome.error != ErrorCode::kNone || outcome.diverging || outcome.preferred_replica) return true;
    // As in Kafka a segment's end ends the wait, and so does max_bytes: more is there, but not for this answer.
    if (outcome.records.length > 0 && outcome.more) return true;
    if (bytes > 0 && outcome.records.length < outcome.first_batch_bytes) return true;
    bytes += outcome.records.length;
  }
  return bytes >= request_.min_bytes || !may_wait();
}

// A fetch that would respond without records waits for the remote tier, as long as in Kafka. Any record ends that wait.
void FetchWait::extend_for_remote(const std::vector<ports::FetchOutcome>& outcomes) {
  std::optional<Duration> wait;
  for (const ports::FetchOutcome& outcome : outcomes) {
    if (outcome.records.length > 0) return;
    if (outcome.remote_wait) wait = outcome.remote_wait;
  }
  if (!wait || (request_.min_bytes > 0 && may_wait())) return;
  deadline_ += *wait - std::exchange(request_.max_wait, *wait);
  request_.min_bytes = 1;
  timer_.cancel();
}

void FetchWait::on_read(std::vector<ports::FetchOutcome> outcomes) {
  limit_bytes(outcomes);
  extend_for_remote(outcomes);
  if (!must_answer(outcomes)) return wait(outcomes);
  timer_.cancel();
  count_throttled(outcomes);
  // Another lane may be the last to hold this object. What the caller has given ends here.
  const auto cursors = std::move(cursors_);
  std::exchange(done_, nullptr)(cursors->end(std::move(outcomes)));
}

void FetchWait::count_throttled(const std::vector<ports::FetchOutcome>& outcomes) const {
  ReplicationQuota* quota = partitions_.lane(static_cast<size_t>(from_.index())).host()->leader_quota.get();
  if (!quota || !request_.replica) return;
  int64_t bytes = 0;
  for (size_t i = 0; i < outcomes.size(); ++i)
    if (outcomes[i].records.length > 0 && quota->is_throttled(request_.parts[i].partition))
      bytes += outcomes[i].records.length;
  if (bytes > 0) quota->record(bytes, from_.clock().now());
}

void FetchWait::wait(const std::vector<ports::FetchOutcome>& outcomes) {
  int64_t missing = request_.min_bytes;
  for (const ports::FetchOutcome& outcome : outcomes) missing -= outcome.records.length;
  waiting_ = true;
  if (!timer_) arm_timer();
  cursors_->watch()->wait(missing, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->wake();
  });
}

bool FetchWait::may_wait() const {
  return from_.clock().now() < deadline_ && !(request_.client_gone && *request_.client_gone);
}

void FetchWait::arm_timer() {
  timer_ = from_.at(std::min(deadline_, from_.clock().now() + ports::kClientCheckInterval),
                    [self = shared_from_this()] { self->on_timer(); });
}

void FetchWait::on_timer() {
  const auto self = shared_from_this();  // the timer that holds it is replaced
  if (may_wait()) return arm_timer();
  wake();
}

// If it isn't waiting, a read is under way or it has responded.
void FetchWait::wake() {
  if (std::exchange(waiting_, false)) read();
}

}  // namespace moldau
