#include "replication/logs/replica_swap.h"

#include <chrono>
#include <utility>

#include "base/assert.h"

namespace moldau {
namespace {

// For background tasks to end and the rest to be copied. After that the partition goes on in the source.
constexpr Duration kMaxPause = std::chrono::seconds(5);
constexpr Duration kRenameBackoff = std::chrono::milliseconds(200);
constexpr int kMaxRenameAttempts = 25;

}  // namespace

LogLayout layout_of(const Log& log) {
  return {log.segments(), log.log_end()};
}

void ReplicaSwap::start(Parts parts, Done done) {
  std::make_shared<ReplicaSwap>(std::move(parts), std::move(done))->pause();
}

void ReplicaSwap::pause() {
  ASSERT(p_.lane.lane().inside(), "a swap runs on its partition's lane");
  const auto partition = p_.lane.find(p_.id);
  if (!partition || !partition->has_log()) return end();
  paused_ = partition;
  timer_ = p_.lane.lane().after(kMaxPause, [weak = weak_from_this()] {
    const auto self = weak.lock();
    self->resume();
    if (!self->copying_) self->end();
  });
  partition->pause([self = shared_from_this()] { self->copy_rest(); });
}

void ReplicaSwap::copy_rest() {
  const Log& log = paused_.lock()->log();
  if (log.fenced() || log.damage().any())
    return p_.lane.lane().post([self = shared_from_this()] { self->end(); });
  copying_ = true;
  p_.target_pool.call(
      p_.lane.lane(), [copy = p_.copy, layout = layout_of(log)] { return copy->finish(layout); },
      [self = shared_from_this()](CopyResult<ReplicaCopy::Progress> progress) {
        self->on_copied(std::move(progress));
      });
}

void ReplicaSwap::on_copied(CopyResult<ReplicaCopy::Progress> progress) {
  timer_.cancel();
  if (!progress) {
    outcome_.error = std::move(progress).error();
    return end();
  }
  outcome_.transferred = progress->transferred;
  if (!progress->caught_up || paused_.expired()) return end();
  outcome_.renaming_began = true;
  rename(CopyError::Side::kSource, 1);
}

void ReplicaSwap::rename(CopyError::Side side, int attempt) {
  const bool source = side == CopyError::Side::kSource;
  (source ? p_.source_pool : p_.target_pool)
      .call(
          p_.lane.lane(),
          [copy = p_.copy, source] { return source ? copy->rename_source() : copy->rename_future(); },
          [self = shared_from_this(), side, attempt](CopyResult<void> renamed) {
            self->on_renamed(side, attempt, std::move(renamed));
          });
}

void ReplicaSwap::on_renamed(CopyError::Side side, int attempt, CopyResult<void> renamed) {
  const auto partition = paused_.lock();
  if (renamed) {
    const bool source = side == CopyError::Side::kSource;
    partition->log().on_renamed(source ? p_.copy->paths().future : p_.copy->paths().target);
    return source ? rename(CopyError::Side::kTarget, 1) : end();
  }
  if (shortage_of(renamed.error().error) != Shortage::kNone && attempt < kMaxRenameAttempts) {
    timer_ = p_.lane.lane().after(kRenameBackoff, [self = shared_from_this(), side, attempt]() mutable {
      const auto keep = std::move(self);
      keep->rename(side, attempt + 1);
      keep->timer_.cancel();
    });
    return;
  }
  outcome_.error = std::move(renamed).error();
  if (p_.lane.find(p_.id) == partition) partition->retire([] {});  // otherwise it is retired already
  end();
}

void ReplicaSwap::resume() {
  if (const auto partition = std::exchange(paused_, {}).lock()) partition->resume();
}

void ReplicaSwap::end() {
  timer_.cancel();
  if (done_) std::exchange(done_, nullptr)(outcome_);
  resume();
}

}  // namespace moldau
