#include "share/driver/share_partition.h"

#include <fmt/format.h>

#include <utility>

#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "replication/partition/partition_lane.h"
#include "share/driver/batch_scan.h"

namespace moldau::delivery {
namespace {

constexpr int64_t kMinReadBytes = 32 << 10;
constexpr int64_t kMaxReadBytes = 8 << 20;

// Whether a read without records proves that the rest of the log has none.
bool proves_empty_tail(const Partition& partition, const ports::FetchOutcome& read) {
  return !partition.paused() && read.readable_end == partition.log().log_end() &&
         !partition.log().damage().any();
}

// Log::read finds a recent batch without reading its header, so it does not see a damaged base offset.
bool follows_false_gap(Log& log, Offset wanted, const LogBatch& batch) {
  if (batch.first <= wanted) return false;
  const auto recent_position = [&](Offset offset) {
    const auto read = log.read({.offset = offset, .upper_bound = offset});
    return read ? read->position : kUnknownPosition;
  };
  return recent_position(wanted) != kUnknownPosition &&
         recent_position(wanted) != recent_position(batch.end - 1);
}

}  // namespace

SharePartition::SharePartition(ShareHost& host, Listener& listener, SharePartitionKey key,
                               std::shared_ptr<const Settings> settings, LeaderEpoch epoch)
    : host_(host),
      listener_(listener),
      key_(std::move(key)),
      settings_(std::move(settings)),
      stored_(host, key_, *settings_, epoch, [this] { listener_.on_change(*this); }) {}

// ---- the log

std::shared_ptr<Partition> SharePartition::follow_log() {
  if (end()) return nullptr;
  std::shared_ptr<Partition> partition = host_.partitions.find(key_.partition);
  if (!partition || !partition->has_log() ||
      partition->role().check_leader(kNoLeaderEpoch) != ErrorCode::kNone) {
    // The locks outlast a repair, or a move to another log directory.
    const PartitionRegistration* registered = host_.image().partition(key_.partition);
    if (!registered || registered->leader != host_.partitions.host()->self ||
        (partition && !partition->leads() && partition->role().epoch() > stored_.epoch()))
      close({ErrorCode::kNotLeaderOrFollower, {}});
    return nullptr;
  }
  if (const LeaderEpoch epoch = partition->role().epoch(); epoch != stored_.epoch()) {
    if (epoch - 1 != stored_.epoch()) {  // another broker may have led in between
      close({ErrorCode::kFencedStateEpoch, "The partition's leader has changed."});
      return nullptr;
    }
    stored_.continue_in(epoch);
    listener_.schedule(*this);
  }
  if (Window* window = stored_.window()) window->skip(Offset(0), partition->log().log_start());
  return partition;
}

Offset SharePartition::readable_end(const Partition& partition) const {
  const Offset committed = partition.high_watermark();
  return settings_->read_committed ? partition.log().last_stable_offset(committed) : committed;
}

// ---- fetches

SharePartition::Supply SharePartition::supply() {
  const std::shared_ptr<Partition> partition = follow_log();
  if (end()) return Supply::kClosed;
  if (!partition || partition->role().is_cut_off()) return Supply::kOffline;
  if (reading_ || !stored_.is_ready()) return Supply::kBusy;
  const auto wanted = stored_.window()->wanted(1);
  return wanted && wanted->first < readable_end(*partition) ? Supply::kRecords : Supply::kNothing;
}

std::optional<int64_t> SharePartition::measured_bytes() {
  const std::optional<Measure>& last = host_.last_measure;
  const bool is_current = last && last->partition == key_.partition && supply() == Supply::kRecords &&
                          !stored_.window()->offers_last_attempt() &&
                          last->first == stored_.window()->wanted(1)->first &&
                          last->end == readable_end(*host_.partitions.find(key_.partition));
  return is_current ? std::optional(last->bytes) : std::nullopt;
}

bool SharePartition::may_not_take_next(const ports::ShareMember& member) {
  return stored_.window()->offers_last_attempt() && host_.last_attempts.is_held_by(member);
}

void SharePartition::end_last_attempts() {
  last_attempts_.remove_if([this](const auto& attempt) {
    if (!end() && stored_.window()->holds_last_attempt(attempt.first)) return false;
    host_.last_attempts.end({key_.group, attempt.second});
    return true;
  });
}

void SharePartition::read(const std::shared_ptr<PendingFetch>& fetch, Holder holder) {
  if (may_not_take_next(fetch->request().member)) return;
  const Window::Wanted wanted = *stored_.window()->wanted(fetch->records_left());
  const int64_t expected = wanted.length * bytes_per_record_;
  const int64_t bytes =
      fetch->is_measuring() ? fetch->request().min_bytes : expected + expected / 4 + kMinReadBytes;
  const auto max_bytes = static_cast<int32_t>(std::min({bytes, fetch->bytes_left(), kMaxReadBytes}));
  reading_ = true;
  read_log(host_.partitions, {key_.partition, wanted.first, max_bytes}, settings_->read_committed,
           fetch->request().files,
           [self = shared_from_this(), fetch, holder, wanted](std::vector<ports::FetchOutcome> outcomes) {
             self->reading_ = false;
             self->on_read(*fetch, holder, wanted, std::move(outcomes.front()));
             self->listener_.schedule(*self);
             if (self->after_read_) std::exchange(self->after_read_, nullptr)();
           });
}

void SharePartition::on_read(PendingFetch& fetch, Holder holder, const Window::Wanted& wanted,
                             ports::FetchOutcome read) {
  const std::shared_ptr<Partition> partition = follow_log();
  if (!partition)
    return fetch.add_error(key_.partition, {host_.partitions.error_of_missing(key_.partition), {}});
  if (fetch.is_abandoned() || !stored_.is_ready()) return;
  if (wanted.first < partition->log().log_start()) return listener_.on_change(*this);
  if (read.error != ErrorCode::kNone) return fetch.add_error(key_.partition, {read.error, {}});
  if (read.records.length == 0) {
    if (!read.remote_wait && proves_empty_tail(*partition, read))
      stored_.window()->skip(wanted.first, read.readable_end);
    return;
  }
  if (!fetch.is_measuring()) return acquire(fetch, holder, wanted, std::move(read));
  if (!read.more) host_.last_measure = {key_.partition, wanted.first, read.readable_end, read.records.length};
  const bool cannot_grow = read.more && (read.readable_end == partition->log().log_end() ||
                                         partition->log().is_remote(wanted.first));
  fetch.add_measure(key_.partition, cannot_grow ? fetch.request().min_bytes : read.records.length);
}

void SharePartition::acquire(PendingFetch& fetch, Holder holder, const Window::Wanted& wanted,
                             ports::FetchOutcome read) {
  if (fetch.has_records() && read.first_batch_bytes > fetch.bytes_left()) return;
  const std::vector<LogBatch> batches = scan_batches(read, wanted);
  Log& log = host_.partitions.find(key_.partition)->log();
  if (batches.empty() || follows_false_gap(log, wanted.first, batches.front())) {
    log.damage().suspect(wanted.first);
    return fetch.add_error(key_.partition,
                           {ErrorCode::kKafkaStorageError,
                            fmt::format("The batch at offset {} is unreadable.", wanted.first.value)});
  }
  bytes_per_record_ = static_cast<int32_t>(std::min(
      (batches.back().position + batches.back().size) / (batches.back().end - batches.front().first) + 1,
      kMaxReadBytes));

  const Demand demand{holder, fetch.records_left(), fetch.request().batch_size, fetch.request().record_limit,
                      fetch.has_records() || may_not_take_next(fetch.request().member)};
  ports::ShareFetched fetched{
      .partition = key_.partition,
      .acquired = stored_.window()->acquire(demand, wanted.first, batches, host_.now())};
  if (fetched.acquired.empty()) {  // all were skipped, or need a fetch of their own
    fetched.was_passed_over = fetch.has_records();
    if (fetched.was_passed_over) fetch.add_records(std::move(fetched));
    fetch.note_busy_partition();
    return listener_.on_change(*this);
  }
  if (SimulationHooks::installed) [[unlikely]]
    for (const AcquiredRange& range : fetched.acquired)
      SimulationHooks::installed->acquired(key_.partition.partition.value, range.first.value,
                                           range.last.value);
  const LogBatch& first =
      *std::ranges::upper_bound(batches, fetched.acquired.front().first, {}, &LogBatch::end);
  const LogBatch& last = *std::ranges::upper_bound(batches, fetched.acquired.back().last, {}, &LogBatch::end);
  const int64_t length = last.position + last.size - first.position;
  if (const std::string sliced =
          host_.slicer.slice(key_.partition, read, {&first, &last + 1}, fetched.acquired);
      !sliced.empty()) {
    fetched.copy = Buffer::copy_of(as_bytes(sliced));
    fetched.records.length = std::ssize(sliced);
  } else {
    if (!read.records.file)
      fetched.copy = read.copy.slice(static_cast<size_t>(first.position), static_cast<size_t>(length));
    fetched.records = {std::move(read.records.file), read.records.position + first.position, length};
  }
  if (settings_->rules.is_last_attempt(fetched.acquired.front().delivery_count - 1)) {
    fetch.want_no_more();
    last_attempts_.emplace_front(holder, fetch.request().member.id);
    host_.last_attempts.begin(fetch.request().member);
  }
  fetch.add_records(std::move(fetched));
}

// ---- acknowledgements

void SharePartition::acknowledge(Holder holder, std::span<const Acknowledgement> batches,
                                 StoredWindow::Done done) {
  follow_log();
  if (end()) return done(std::unexpected(consumer_error(*end())));
  if (!stored_.window() || !stored_.window()->is_start_stored())
    return done(fail(ErrorCode::kInvalidRecordState, "This leader has not delivered the records."));
  const Result<bool> changed = stored_.window()->acknowledge(holder, batches, host_.now());
  if (!changed) return done(std::unexpected(changed.error()));
  if (!*changed) return done({});
  if (is_planted(PlantedBug::kConfirmsBeforeStateWrite))
    done({});
  else
    stored_.after_next_write(std::move(done));
  listener_.schedule(*this);
}

void SharePartition::release(Holder holder) {
  if (!holds(holder)) return;
  stored_.window()->release(holder, host_.now());
  listener_.schedule(*this);
}

// ---- background work

void SharePartition::verify(Duration max_age) {
  if (host_.now() - stored_.verified_at() < max_age) return;
  stored_.verify();
  listener_.schedule(*this);
}

void SharePartition::advance() {
  follow_log();
  if (end()) return close(*end());
  Window* window = stored_.window();
  if (window && host_.now() >= timer_at_) {
    timer_at_ = Instant::max();
    // A silent member may have left, and the group may have been deleted and created again. Its state epoch would not fence us.
    if (window->expire(host_.now())) stored_.verify();
    listener_.on_change(*this);
  }
  end_last_attempts();
  if (stored_.is_ready()) advance_archiver();
  stored_.advance();
  if (window) set_timer();
}

void SharePartition::advance_archiver() {
  Window& window = *stored_.window();
  if (window.count(DeliveryState::kArchiving) == 0) return drop_archiver();
  if (!archiver_)
    archiver_ = std::make_unique<Archiver>(host_, key_, window, [this] { listener_.schedule(*this); });
  if (!archiver_->advance(*settings_)) return drop_archiver();
  if (archiver_->is_stuck()) verify(Archiver::kStuckAfter);  // the operator may have deleted the group
}

void SharePartition::drop_archiver() {
  if (archiver_) archiver_->clear_failure();
  archiver_.reset();
}

void SharePartition::set_timer() {
  const std::optional<Instant> deadline = stored_.window()->next_deadline();
  if (deadline && timer_at_ <= *deadline) return;
  timer_at_ = deadline.value_or(Instant::max());
  timer_ = deadline ? host_.lane.at(timer_at_, [this] { listener_.schedule(*this); }) : io::Timer();
}

void SharePartition::close(const Error& why) {
  timer_.cancel();
  drop_archiver();
  stored_.close(why);
  end_last_attempts();
}

// ---- metrics

std::optional<WindowSample> SharePartition::sample() {
  const std::shared_ptr<Partition> partition = follow_log();
  const Window* window = stored_.window();
  if (!partition || !window) return std::nullopt;
  const Offset oldest = window->first_unfinished();
  if (oldest >= readable_end(*partition)) {
    oldest_offset_ = Offset(-1);
    oldest_timestamp_ = -1;
  } else if (oldest != oldest_offset_) {
    read_oldest_timestamp(oldest);
  }
  const int64_t age_ms =
      oldest_timestamp_ < 0 ? 0 : ms_between(oldest_timestamp_, host_.lane.clock().wall_ms());
  return WindowSample{key_, std::max<int64_t>(age_ms, 0), window->count(DeliveryState::kAcquired),
                      window->count(DeliveryState::kArchiving)};
}

// A scrape does not wait for the disk. If the batch is not in memory, the next scrape gets its timestamp.
void SharePartition::read_oldest_timestamp(Offset offset) {
  constexpr int kMaxReads = 64;
  constexpr int32_t kBytes = 4096;
  if (reading_timestamp_ || host_.timestamp_reads == kMaxReads) return;
  reading_timestamp_ = true;
  ++host_.timestamp_reads;
  read_log(host_.partitions, {key_.partition, offset, kBytes}, settings_->read_committed, nullptr,
           [self = shared_from_this(), offset](const std::vector<ports::FetchOutcome>& outcomes) {
             self->reading_timestamp_ = false;
             --self->host_.timestamp_reads;
             const std::vector<LogBatch> batches = scan_batches(outcomes.front(), {offset, 1});
             if (batches.empty()) return;
             const auto found = std::ranges::find(batches, true, &LogBatch::deliverable);
             if (found == batches.end() && batches.back().end == outcomes.front().readable_end) {
               self->oldest_timestamp_ = -1;
               return;
             }
             self->oldest_offset_ = offset;
             self->oldest_timestamp_ = (found == batches.end() ? batches.back() : *found).timestamp;
           });
}

}  // namespace moldau::delivery
