#include "log/owner/log_sync.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "log/owner/log_owner.h"
#include "log/sync/directory_syncs.h"

namespace moldau {
namespace {

// Writing this much a second time costs a disk about as much as a sync of the segment.
constexpr int64_t kBulkBytes = 32 << 10;
// A producer's batches in flight arrive in uneven parts. The smaller parts would send the rest through the journal too.
constexpr int64_t kStillBulkBytes = 8 << 10;

constexpr Duration kJoinTick = std::chrono::milliseconds(50);
constexpr Duration kMaxJoinWait = std::chrono::seconds(1);
constexpr Duration kFlushTick = std::chrono::seconds(30);
constexpr uint64_t kFlushTicksOfJournaledLogs = 10;

}  // namespace

void LogSync::set_directory(std::shared_ptr<DirectorySyncs> directory) {
  directory_ = std::move(directory);
  chain_ = nullptr;
  watched_pin_ = -1;
  join_journal();
  if (directory_ && owner_.syncs_appends() && owner_.log().recovery_point() < owner_.log().log_end())
    flush_periodically();  // after a crash
}

// ---- what acknowledgements wait for

void LogSync::sync(Done done) {
  if (!directory_ || !owner_.attached() || owner_.state() == LogOwner::State::kRetired)
    return owner_.flush(std::move(done));
  if (done) waiters_.push_back({owner_.log().log_end(), lane_.clock().now(), std::move(done)});
  is_due_ = true;
  if (std::exchange(is_start_posted_, true)) return;
  lane_.post(lifetime_.guard([this] {  // the appends of one turn go together
    is_start_posted_ = false;
    start();
  }));
}

void LogSync::resume() {
  start();
  start_background_sync();
}

void LogSync::start() {
  if (owner_.state() == LogOwner::State::kRetired) return fail_waiting();
  if (!is_due_ || syncs_directly_ || owner_.state() != LogOwner::State::kOpen) return;
  is_due_ = false;
  Log& log = owner_.log();
  if (const Status usable = log.usable(); !usable || log.unflushed() == 0)
    return complete(log.log_end(), usable);
  JournalTails tails = log.syncer().tails();
  int64_t bytes = 0;
  for (const JournalTail& tail : tails) bytes += tail.length;
  is_bulk_ = bytes >= (is_bulk_ ? kStillBulkBytes : kBulkBytes);
  flush_periodically();
  if (!fits_journal(tails, bytes)) return sync_directly();
  for (JournalTail& tail : tails) submit(std::move(tail));
}

bool LogSync::fits_journal(const JournalTails& tails, int64_t bytes) const {
  const LogSyncer syncer = owner_.log().syncer();
  const Journal& journal = directory_->journal();
  if (is_bulk_ || has_gap_ || !syncer.link().mark || syncer.needs_flush() || !journal.takes(bytes))
    return false;
  // Without a tail, entries under way must cover the rest.
  return tails.empty()
             ? chain_ && chain_->under_way > 0
             : std::ranges::all_of(tails, [](const JournalTail& tail) { return tail.file != nullptr; });
}

void LogSync::submit(JournalTail tail) {
  if (!chain_) chain_ = std::make_shared<JournalChain>();
  ++chain_->under_way;
  owner_.log().syncer().on_submitted(tail);
  owner_.begin_task();
  directory_->journal().add(
      lane_, {tail.place, tail.length, std::move(tail.file), chain_,
              lifetime_.guard([this, chain = chain_.get(), end = tail.end](const JournalPin& pin) {
                --chain->under_way;
                if (pin) {
                  on_committed(end, pin);
                } else if (chain == chain_.get()) {  // otherwise a direct sync has followed
                  has_gap_ = is_due_ = true;
                  start();
                }
                owner_.end_task();
              })});
}

void LogSync::on_committed(Offset end, const JournalPin& pin) {
  const Status status = owner_.log().syncer().on_committed(end, pin);
  if (std::exchange(watched_pin_, *pin) != *pin) {
    directory_->journal().when_full(pin, lane_, lifetime_.guard([this] {
      is_background_due_ = true;
      start_background_sync();
    }));
  }
  on_synced_(status);
  complete(end, status);
}

void LogSync::sync_directly() {
  syncs_directly_ = has_gap_ = true;
  chain_ = nullptr;
  Log& log = owner_.log();
  auto done = [this, end = log.log_end()](const Status& status) { on_direct_sync(end, status); };
  if (log.syncer().needs_flush()) return owner_.flush(std::move(done));
  if (!is_bulk_) directory_->journal().note_fallback();
  join_journal();
  run(directory_->direct(), log.syncer().prepare_sync(), std::move(done));
}

void LogSync::on_direct_sync(Offset end, const Status& status) {
  syncs_directly_ = false;
  has_gap_ = !status;
  complete(end, status);
  start();
}

// A callback may append and call sync() again.
void LogSync::complete(Offset end, const Status& status) {
  const auto rest = std::ranges::upper_bound(waiters_, end, {}, &Waiter::end);
  absl::InlinedVector<Waiter, 4> ended(std::make_move_iterator(waiters_.begin()),
                                       std::make_move_iterator(rest));
  waiters_.erase(waiters_.begin(), rest);
  const Instant now = ended.empty() ? Instant() : lane_.clock().now();
  for (Waiter& waiter : ended) {
    directory_->note_wait(lane_, now - waiter.since);
    waiter.done(status);
  }
}

void LogSync::fail_waiting() {
  complete(kBeyondAnyOffset, fail(ErrorCode::kNotLeaderOrFollower));  // the sync itself stays due
}

void LogSync::run(SyncQueue& queue, std::unique_ptr<SyncWork> work, Done done) {
  SyncWork& queued = *work;
  owner_.begin_task();
  // A sync of the volume would make a large write wait for the unsynced records of all other logs.
  const bool is_alone = is_bulk_ && &queue == &directory_->direct();
  queue.add(lane_, queued, is_alone ? std::nullopt : std::optional(io::Sharing::kAlways),
            lifetime_.guard([this, work = std::move(work), done = std::move(done)]() mutable {
              const Status status = owner_.log().syncer().complete_sync(std::move(work));
              on_synced_(status);
              done(status);
              if (!status) owner_.flush_again();
              owner_.end_task();
            }));
}

// ---- in the background

void LogSync::join_journal() {
  if (!directory_ || is_joining_ || !owner_.syncs_appends() || owner_.log().syncer().link().mark) return;
  is_joining_ = true;
  directory_->journal().when_created(lane_, lifetime_.guard([this](bool created) {
    is_joining_ = created && !owner_.retiring();
    if (!is_joining_) return;
    const Instant now = lane_.clock().now();
    directory_->note_join(now);
    await_other_joins(directory_->next_tick(now, kMaxJoinWait));
  }));
}

// The logs that are loaded or created one after the other get their marks with one sync.
void LogSync::await_other_joins(Instant deadline) {
  const Instant tick = directory_->next_tick(lane_.clock().now(), kJoinTick);
  join_timer_ = lane_.at(tick, [this, tick, deadline] {
    if (tick < deadline && directory_->last_join() > tick - kJoinTick) return await_other_joins(deadline);
    is_joining_ = false;
    is_background_due_ = true;
    start_background_sync();
  });
}

// Syncs the segments, which gives the journal its pins back, and creates the mark if the log has none.
void LogSync::start_background_sync() {
  if (!is_background_due_ || syncs_in_background_ || !owner_.available()) return;
  is_background_due_ = false;
  LogSyncer syncer = owner_.log().syncer();
  Journal& journal = directory_->journal();
  const bool marks = !syncer.link().mark && owner_.syncs_appends() && journal.ready();
  if (!owner_.log().usable() || (!marks && syncer.link().held.empty())) return;
  syncs_in_background_ = true;
  run(directory_->background(), syncer.prepare_sync(marks ? journal.new_token() : JournalToken::kNone),
      [this](const Status& /*status*/) {
        syncs_in_background_ = false;
        start_background_sync();
      });
}

// A flush lists the records in the manifest, so that recovery knows them as durable. For small appends, the journal shows that too. So
// their logs take turns, and each tick flushes only a part of them.
void LogSync::flush_periodically() {
  if (owner_.retiring() || (flush_timer_ && !is_bulk_)) return;
  const uint64_t ticks = is_bulk_ ? 1 : kFlushTicksOfJournaledLogs;
  const uint64_t turn = std::hash<std::string>()(owner_.log().directory()) % ticks;
  const Instant at =
      directory_->next_tick(lane_.clock().now() + kFlushTick, kFlushTick * static_cast<int64_t>(ticks),
                            kFlushTick * static_cast<int64_t>(turn));
  if (flush_timer_ && flush_at_ <= at) return;
  flush_at_ = at;
  flush_timer_ = lane_.at(at, [this] {
    flush_timer_.cancel();
    owner_.flush();
  });
}

void LogSync::stop_timers() {
  join_timer_.cancel();
  flush_timer_.cancel();
}

void LogSync::drop_callbacks() {
  lifetime_.end();
  stop_timers();
  waiters_.clear();
}

}  // namespace moldau
