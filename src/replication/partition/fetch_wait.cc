#include "replication/partition/fetch_wait.h"

#include <algorithm>
#include <utility>

#include "replication/partition/resting_fetch.h"
#include "replication/partition/scatter.h"

namespace moldau {

void FetchWait::start(Partitions& partitions, io::Lane& from,
                      std::shared_ptr<const ports::FetchRequest> request, ports::FetchDone done) {
  std::make_shared<FetchWait>(partitions, from, std::move(request), std::move(done))->read();
}

FetchWait::FetchWait(Partitions& partitions, io::Lane& from,
                     std::shared_ptr<const ports::FetchRequest> request, ports::FetchDone done)
    : partitions_(partitions),
      from_(from),
      request_(std::move(request)),
      done_(std::move(done)),
      deadline_(from.clock().now() + request_->max_wait),
      news_(std::make_shared<std::vector<uint64_t>>(partitions.lanes())) {}

void FetchWait::read() {
  scatter<ports::FetchOutcome>(
      from_, partitions_, split(request_->parts, partitions_), request_->parts.size(),
      [self = shared_from_this()](std::vector<ports::FetchOutcome> outcomes) {
        self->on_read(std::move(outcomes));
      },
      [request = request_, news = news_, first = std::exchange(first_, false)](
          PartitionLane& lane, const PartitionLane::Indexes& parts, ports::FetchDone done) {
        (*news)[static_cast<size_t>(lane.lane().index())] = lane.host()->news;
        lane.fetch(request, parts, first, std::move(done));
      });
}

// Each lane kept to max_bytes by itself, and made the exception of one batch that is larger by itself: together they may
// have gone beyond.
void FetchWait::limit_bytes(std::vector<ports::FetchOutcome>& outcomes) const {
  int64_t left = request_->max_bytes;
  bool found = false;
  for (size_t i = 0; i < outcomes.size(); ++i) {
    ports::FetchOutcome& outcome = outcomes[i];
    const int64_t allowed = std::min<int64_t>(left, request_->parts[i].max_bytes);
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
    bytes += outcome.records.length;
  }
  return bytes >= request_->min_bytes || outcomes.empty() || !may_wait();
}

void FetchWait::on_read(std::vector<ports::FetchOutcome> outcomes) {
  limit_bytes(outcomes);
  if (!must_answer(outcomes)) return wait(std::move(outcomes));
  timer_.cancel();
  watches_.clear();
  count_throttled(outcomes);
  done_(std::move(outcomes));
}

void FetchWait::count_throttled(const std::vector<ports::FetchOutcome>& outcomes) const {
  ReplicationQuota* quota = partitions_.lane(static_cast<size_t>(from_.index())).host()->leader_quota.get();
  if (!quota || !request_->replica) return;
  int64_t bytes = 0;
  for (size_t i = 0; i < outcomes.size(); ++i)
    if (outcomes[i].records.length > 0 && quota->is_throttled(request_->parts[i].partition))
      bytes += outcomes[i].records.length;
  if (bytes > 0) quota->record(bytes, from_.clock().now());
}

void FetchWait::wait(std::vector<ports::FetchOutcome> outcomes) {
  missing_ = request_->min_bytes;
  std::vector<Offset> seen(outcomes.size());
  for (size_t i = 0; i < outcomes.size(); ++i) {
    missing_ -= outcomes[i].records.length;
    seen[i] = outcomes[i].readable_end;
  }
  waiting_ = true;
  if (!timer_) arm_timer();
  const bool nothing = missing_ == request_->min_bytes;
  last_ = nothing ? std::move(outcomes) : std::vector<ports::FetchOutcome>();
  watches_.clear();
  auto by_lane = split(request_->parts, partitions_);
  for (size_t i = 0; i < by_lane.size(); ++i) {
    if (by_lane[i].empty()) continue;
    PartitionLane& lane = partitions_.lane(i);
    auto watch = std::make_shared<FetchWatch>(from_, lane, request_->replica);
    watch->serve(weak_from_this());
    watches_.push_back(watch);
    lane.lane().run([&lane, i, watch, seen, news = news_, request = request_, parts = std::move(by_lane[i])] {
      watch->begin((*news)[i]);
      PartitionLane::Finder finder(lane);
      for (uint32_t index : parts) {
        const auto* partition = finder.find(request->parts[index].partition);
        if (!partition || !(*partition)->serves(*request)) return watch->on_change();
        // What came between the read and now would never be told again.
        if ((*partition)->readable_end(*request) > seen[index]) watch->on_growth(request->min_bytes);
        (*partition)->add_listener(watch, request->replica.has_value());
      }
    });
  }
}

bool FetchWait::may_wait() const {
  return from_.clock().now() < deadline_ && !(request_->client_gone && *request_->client_gone);
}

void FetchWait::arm_timer() {
  timer_ = from_.at(std::min(deadline_, from_.clock().now() + ports::kClientCheckInterval),
                    [self = shared_from_this()] { self->on_timer(); });
}

void FetchWait::on_timer() {
  const auto self = shared_from_this();  // the timer that holds it is replaced
  if (may_wait()) return arm_timer();
  if (std::exchange(waiting_, false))
    look_again();  // otherwise a read is under way and will see that the time is up
}

// The time is up. Thousands of partitions that nothing has happened to aren't read again for the same answer.
void FetchWait::look_again() {
  if (last_.empty()) return read();
  looks_ = watches_.size();
  same_ = true;
  for (const auto& watch : std::vector(watches_))
    watch->look(shared_from_this());  // the answer lets go of them
}

void FetchWait::looked(bool same) {
  same_ = same_ && same;
  if (--looks_ > 0) return;
  auto last = std::exchange(last_, {});
  if (!same_) return read();
  if (std::ranges::all_of(last, &ports::FetchOutcome::settled))
    request_->rest = RestingFetch::make(from_, std::exchange(watches_, {}));
  on_read(std::move(last));
}

void FetchWait::grew(int64_t bytes) {
  if (!waiting_) return;
  missing_ -= bytes;
  if (missing_ > 0) return;
  waiting_ = false;
  read();
}

}  // namespace moldau
