#include "coordinator/group/lag/unread_ages.h"

#include <algorithm>
#include <deque>
#include <numeric>
#include <utility>

#include "io/lifetime.h"
#include "record/batch_walk.h"

namespace moldau {
namespace {

constexpr size_t kConcurrentWalks = 16;  // of one lookup
constexpr size_t kOffsetsPerScan = 256;
constexpr size_t kMaxRemoteRecords = 50'000;
// A read returns at least one batch. Reads grow while they find only markers and aborted records.
constexpr int32_t kFirstReadBytes = 2 << 10;
constexpr int32_t kMaxReadBytes = 1 << 20;
constexpr Duration kRereadAfter = std::chrono::milliseconds(20);

// A few bytes in memory cost less than the way to another thread.
bool is_quick_to_scan(const ports::FetchOutcome& outcome) {
  if (outcome.copy.empty() || outcome.records.length > kFirstReadBytes) return false;
  BatchWalk walk(Bytes(outcome.copy).first(static_cast<size_t>(outcome.records.length)), CrcCheck::kTrust);
  for (NextBatch batch = walk.next(); batch.whole(); batch = walk.next())
    if (batch.what == BatchFound::kOldMagic || batch.header().codec() != Codec::kNone) return false;
  return true;
}

// Waits for the disk if the records have left the page cache.
std::optional<UnreadScan> scan_fetched(ports::FetchOutcome outcome, std::span<const Offset> offsets) {
  const auto length = static_cast<size_t>(outcome.records.length);
  if (outcome.copy.empty()) {
    outcome.copy = Buffer::allocate(length);
    const auto read = outcome.records.file->read_at(outcome.records.position, outcome.copy.span());
    if (!read || *read < length) return std::nullopt;
  }
  return scan_unread(Bytes(outcome.copy).first(length), std::move(outcome.aborted), offsets);
}

}  // namespace

// One call of find(). Destroying it cancels it.
class UnreadAges::Lookup {
 public:
  Lookup(UnreadAges& owner, uint64_t id, std::vector<ports::ConsumerPosition> positions, Done done)
      : owner_(owner),
        id_(id),
        positions_(std::move(positions)),
        ages_(positions_.size(), ports::kUnknownAge),
        order_(positions_.size()),
        done_(std::move(done)) {
    std::iota(order_.begin(), order_.end(), size_t{0});
    std::ranges::sort(order_, {}, [this](size_t index) { return positions_[index]; });
  }

  void start(Duration timeout) {
    finish_after(timeout);
    std::vector<ports::OffsetQuery> queries;
    for (const size_t index : order_) {
      const TopicPartition& partition = positions_[index].partition;
      if (!queries.empty() && queries.back().partition == partition) continue;
      queries.push_back({partition, ports::kEarliest});
      queries.push_back({partition, ports::kEarliestLocal});
    }
    owner_.partitions_.list_offsets(
        owner_.lane_, std::move(queries),
        lifetime_.guard([this](const std::vector<ports::OffsetAnswer>& starts) { plan(starts); }));
  }

  void respond() { done_(std::move(ages_)); }

 private:
  // Goes through the positions of one partition in one tier, from the lowest offset on.
  struct Walk {
    std::span<const size_t> open;  // a part of order_
    Offset remote_end;             // the local start offset
    Offset next{0};                // the first open position has no record below this offset
    int32_t read_bytes = kFirstReadBytes;
    bool is_past_stable = false;  // an open transaction has begun at or before `next`
    io::Timer pause = {};
  };

  // `starts` has the log start offset and the local one of each partition.
  void plan(std::span<const ports::OffsetAnswer> starts) {
    for (std::span<const size_t> rest = order_; !rest.empty(); starts = starts.subspan(2)) {
      const TopicPartition partition = positions_[rest.front()].partition;
      const auto end = std::ranges::partition_point(
          rest, [&](size_t index) { return positions_[index].partition == partition; });
      const std::span<const size_t> own(rest.begin(), end);
      rest = rest.subspan(own.size());
      if (starts[0].error == ErrorCode::kNone && starts[1].error == ErrorCode::kNone)
        add_walks(own, starts[0].offset, starts[1].offset);
    }
    start_walks();
  }

  void add_walks(std::span<const size_t> indexes, Offset log_start, Offset local_start) {
    for (const size_t index : indexes)
      positions_[index].offset = std::max(positions_[index].offset, log_start);
    const auto local = std::ranges::partition_point(
        indexes, [&](size_t index) { return positions_[index].offset < local_start; });
    if (local != indexes.end()) walks_.push_front({{local, indexes.end()}, local_start});
    if (local != indexes.begin()) walks_.push_back({{indexes.begin(), local}, local_start});
  }

  void start_walks() {
    while (running_ < kConcurrentWalks && started_ < walks_.size())
      if (read(walks_[started_++])) ++running_;
    if (running_ == 0) finish_after({});
  }

  void end_walk() {
    --running_;
    start_walks();
  }

  void continue_walk(Walk& walk) {
    if (!read(walk)) end_walk();
  }

  void take_remembered(Walk& walk) {
    while (!walk.open.empty()) {
      const auto known = owner_.remote_records_.find(positions_[walk.open.front()]);
      if (known == owner_.remote_records_.end()) return;
      resolve(walk, known->second);
    }
  }

  // False: the walk has no open position. Otherwise on_read() follows in a later task.
  bool read(Walk& walk) {
    take_remembered(walk);
    if (walk.open.empty()) return false;
    const ports::ConsumerPosition& first = positions_[walk.open.front()];
    walk.next = std::max(walk.next, first.offset);
    // The fetch owns its cursor and its subscription, because it may outlast the lookup.
    auto cursor = std::make_shared<ports::FetchCursor>(
        ports::FetchCursor{.part = {first.partition, walk.next, walk.read_bytes}});
    const std::shared_ptr<ports::FetchSubscription> subscription = owner_.partitions_.subscribe(owner_.lane_);
    subscription->put(*cursor);
    auto then =
        lifetime_.guard([this, &walk](ports::FetchOutcome outcome) { on_read(walk, std::move(outcome)); });
    subscription->fetch(
        {.max_bytes = walk.read_bytes, .read_committed = !walk.is_past_stable},
        [&lane = owner_.lane_, cursor, subscription, then](std::vector<ports::Fetched> fetched) {
          lane.post(
              [then, outcome = std::move(fetched.at(0).outcome)]() mutable { then(std::move(outcome)); });
        });
    return true;
  }

  void on_read(Walk& walk, ports::FetchOutcome outcome) {
    if (outcome.error != ErrorCode::kNone) return end_walk();
    if (outcome.records.length > 0) return scan(walk, std::move(outcome));
    if (!outcome.settled) {  // the log is being changed, or the remote tier has not delivered yet
      walk.pause = owner_.lane_.after(kRereadAfter, [this, &walk] { continue_walk(walk); });
      return;
    }
    if (!walk.is_past_stable && outcome.last_stable_offset < outcome.high_watermark) {
      walk.is_past_stable = true;
      walk.next = std::max(walk.next, outcome.last_stable_offset);
      return continue_walk(walk);
    }
    for (const size_t index : walk.open) ages_[index] = 0;
    end_walk();
  }

  void scan(Walk& walk, ports::FetchOutcome outcome) {
    std::vector<Offset> offsets;
    for (const size_t index : walk.open.first(std::min(walk.open.size(), kOffsetsPerScan)))
      offsets.push_back(std::max(positions_[index].offset, walk.next));
    auto take =
        lifetime_.guard([this, &walk, count = offsets.size()](const std::optional<UnreadScan>& scanned) {
          if (!scanned) return end_walk();
          for (const UnreadRecord& record : scanned->found) resolve(walk, record);
          if (scanned->found.size() < count) walk.next = std::max(walk.next, scanned->next);
          walk.read_bytes =
              scanned->found.empty() ? std::min(walk.read_bytes * 8, kMaxReadBytes) : kFirstReadBytes;
          continue_walk(walk);
        });
    if (is_quick_to_scan(outcome)) return take(scan_fetched(std::move(outcome), offsets));
    owner_.runtime_.pool().call(
        owner_.lane_,
        [outcome = std::move(outcome), offsets = std::move(offsets)]() mutable {
          return scan_fetched(std::move(outcome), offsets);
        },
        std::move(take));
  }

  // `record` is the one of the walk's first open position.
  void resolve(Walk& walk, const UnreadRecord& record) {
    const size_t index = walk.open.front();
    walk.open = walk.open.subspan(1);
    if (record.timestamp >= 0)
      ages_[index] = std::max<int64_t>(ms_between(record.timestamp, owner_.lane_.clock().wall_ms()), 1);
    if (record.offset >= walk.remote_end) return;  // compaction or truncation may remove a local record
    auto& remembered = owner_.remote_records_;
    if (remembered.size() >= kMaxRemoteRecords && !remembered.contains(positions_[index])) remembered.clear();
    remembered.emplace(positions_[index], record);
  }

  void finish_after(Duration delay) {
    timer_ = owner_.lane_.after(
        delay, [&lookups = owner_.lookups_, id = id_] { lookups.extract(id).mapped()->respond(); });
  }

  UnreadAges& owner_;
  const uint64_t id_;
  std::vector<ports::ConsumerPosition> positions_;  // plan() raises them to the log start offset
  std::vector<int64_t> ages_;
  std::vector<size_t> order_;  // the indexes of positions_, sorted
  Done done_;
  std::deque<Walk> walks_;
  size_t started_ = 0;
  size_t running_ = 0;
  io::Timer timer_;
  io::Lifetime lifetime_;
};

UnreadAges::UnreadAges(io::Runtime& runtime, ports::PartitionsPort& partitions)
    : runtime_(runtime), lane_(*runtime.lanes().back()), partitions_(partitions) {}

UnreadAges::~UnreadAges() = default;

void UnreadAges::find(io::Lane& from, std::vector<ports::ConsumerPosition> positions, Duration timeout,
                      Done done) {
  Done reply = [&from, done = std::move(done)](std::vector<int64_t> ages) mutable {
    from.post([done = std::move(done), ages = std::move(ages)]() mutable { done(std::move(ages)); });
  };
  lane_.run([this, positions = std::move(positions), timeout, reply = std::move(reply)]() mutable {
    const uint64_t id = ++last_lookup_;
    auto lookup = std::make_unique<Lookup>(*this, id, std::move(positions), std::move(reply));
    if (closed_) return lookup->respond();
    lookups_.emplace(id, std::move(lookup)).first->second->start(timeout);
  });
}

void UnreadAges::close() {
  lane_.run([this] {
    closed_ = true;
    for (const auto& [id, lookup] : std::exchange(lookups_, {})) lookup->respond();
  });
}

}  // namespace moldau
