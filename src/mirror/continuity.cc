#include "mirror/continuity.h"

#include <fmt/format.h>

#include <algorithm>

#include "record/batch_builder.h"

namespace moldau::mirror {
namespace {

// Kafka does not read its high watermark and its last stable offset at one moment.
constexpr int64_t kMarkerPatienceMs = 5000;

std::unexpected<Error> contradiction(std::string cause) {
  return fail(ErrorCode::kInvalidRecord, std::move(cause));
}

std::unexpected<Error> other_records(Offset offset) {
  return contradiction(fmt::format("the source has other records at offset {}: {}", offset.value, kDiverged));
}

std::unexpected<Error> ends_before(Offset end) {
  return contradiction(fmt::format("the source's log ends before offset {}: {}", end.value, kDiverged));
}

}  // namespace

// The failure names an offset, so it is settled once the copy has grown.
Status Continuity::take_on_trust(const LocalLog& local, Overlap overlap) {
  if (divergence_ == other_records(local.end - 1).error().message ||
      divergence_ == ends_before(local.end).error().message)
    return contradiction(divergence_);
  overlap_ = overlap;
  return {};
}

void Continuity::interrupt() {
  overlap_.reset();
  ended_.reset();
  lowest_fetch_ = Offset(0);
}

Offset Continuity::fetch_offset(const LocalLog& local) const {
  return std::max(lowest_fetch_, is_confirmed() || local.start == local.end ? local.end : local.end - 1);
}

Status Continuity::on_out_of_range(const LocalLog& local, Offset start) {
  if (const Offset asked = fetch_offset(local); start <= asked && asked <= local.end && local.end > Offset(0))
    return ends_before(local.end);
  lowest_fetch_ = std::max(start, Offset(0));
  return {};
}

Result<bool> Continuity::on_fetched(const LocalLog& local, const SourceLog& source,
                                    const SourceBatches& batches) {
  source_ = {std::min(std::max(source.start, lowest_fetch_), source.end), source.end, source.stable};
  const BatchHeader overlap(batches.overlap.data());
  const bool crosses_end = !batches.overlap.empty() && overlap.next_offset() > local.end;
  needs_proof_ = crosses_end && overlap.base_offset() < fetch_offset(local);
  if (crosses_end) return local.start < local.end ? Result<bool>(true) : other_records(local.end - 1);
  if (is_confirmed()) return false;
  if (local.start == local.end)
    TRY(take_on_trust(local, Overlap::kEqual));
  else if (!batches.overlap.empty())
    return true;
  else if (!batches.fresh.empty() || source_.start >= local.end)
    TRY(take_on_trust(local, Overlap::kUnknown));
  return false;
}

Status Continuity::on_compared(const LocalLog& local, Overlap overlap) {
  if (overlap == Overlap::kDifferent || (overlap == Overlap::kUnknown && needs_proof_))
    return other_records(local.end - 1);
  if (overlap == Overlap::kUnknown) return take_on_trust(local, overlap);
  overlap_ = overlap;
  return {};
}

Result<Continuity::Admitted> Continuity::admit(const LocalLog& local, const SourceBatches& batches,
                                               LeaderEpoch epoch, WallMs now_ms) {
  if (!is_confirmed()) return Admitted{};
  Admitted admitted{batches.fresh};
  Offset first = admitted.batches.empty() ? local.end : BatchHeader(admitted.batches.data()).base_offset();
  if (admitted.batches.empty() && source_.start == source_.end && source_.end > local.end) {
    first = source_.end;
    admitted.batches = Buffer::copy_of(
        as_bytes(empty_batch({.base_offset = first - 1, .leader_epoch = epoch}, first - 1, now_ms)));
  }
  if (local.end > Offset(0) || was_level_)
    admitted.skipped = std::max<int64_t>(std::min(first, source_.start) - local.end, 0);
  if (admitted.skipped > 0 && local.open_transaction)
    return contradiction(
        fmt::format("the source has deleted offsets {} to {} before they were copied, so the outcome of the "
                    "transaction from offset {} is unknown",
                    local.end.value, local.end.value + admitted.skipped - 1, local.open_transaction->value));
  if (local.end <= source_.start && !local.open_transaction) synced_ = {now_ms};  // no copied record remains
  if (batches.lacks_records && std::abs(now_ms - synced_.at_ms) > synced(local).delete_retention_ms)
    return contradiction(
        fmt::format("the copy was behind for longer than delete.retention.ms={}, so the source may have "
                    "removed tombstones after offset {}",
                    synced_.delete_retention_ms, local.end.value));
  if (batches.lacks_records && local.end < synced_.end &&
      synced_.delete_retention_ms != Synced::kNotCompacted)
    return contradiction(
        fmt::format("the copy has lost offsets {} to {}, and the source may have removed tombstones there",
                    local.end.value, synced_.end.value - 1));
  return admitted;
}

Status Continuity::on_contact(const LocalLog& local, WallMs at_ms) {
  if (!is_confirmed()) return {};
  if (!goal_ || local.committed >= source_.end) goal_ = {source_.end, at_ms};
  if (local.committed >= goal_->offset) {
    synced_ = {goal_->at_ms, local.delete_retention_ms, goal_->offset};
    goal_ = {source_.end, at_ms};
  }
  if (local.end != source_.end) return {};
  was_level_ = true;
  if (!local.open_transaction || std::max(*local.open_transaction, source_.start) >= source_.stable)
    ended_.reset();
  else if (!ended_ || ended_->offset != *local.open_transaction)
    ended_ = {*local.open_transaction, at_ms};
  else if (at_ms - ended_->at_ms >= kMarkerPatienceMs)
    return contradiction(
        fmt::format("the source has ended the transaction from offset {}, but no longer has its marker",
                    ended_->offset.value));
  return {};
}

const Synced& Continuity::synced(const LocalLog& local) {
  synced_.delete_retention_ms = std::min(synced_.delete_retention_ms, local.delete_retention_ms);
  return synced_;
}

Offset Continuity::log_start(const LocalLog& local) const {
  return is_confirmed() ? std::max(local.start, std::min(source_.start, local.committed)) : local.start;
}

std::optional<int64_t> Continuity::lag(const LocalLog& local) const {
  if (source_.end < local.end) return std::nullopt;
  return source_.end - std::max(local.committed, source_.start);
}

}  // namespace moldau::mirror
