#include "tiered/upload/retention_planner.h"

#include <algorithm>

#include "base/assert.h"

namespace moldau::tiered {
namespace {

class RetentionPlanner {
 public:
  RetentionPlanner(const LeaderView& view, const SegmentTable& table, WallMs now_ms, size_t max_deletions)
      : view_(view), table_(table), now_ms_(now_ms), max_deletions_(max_deletions), plan_{view.log_start} {
    ASSERT(view.agreed_start <= view.log_start, "StartBeforeObjects");
  }

  RetentionPlan retain() && {
    if (!has_later_leader()) {
      raise_log_start();
      delete_finished();
      delete_attempts();
    }
    return std::move(plan_);
  }

  RetentionPlan disable(const SegmentTable& then) && {
    if (has_later_leader()) return std::move(plan_);
    if (view_.log_start < view_.local_start) raise_log_start();
    if (view_.agreed_start < view_.log_start) {
      plan_.awaits_replicas = true;
      return std::move(plan_);
    }
    const auto visit = [&](const RemoteSegment& segment) {
      if (segment.end_offset < view_.agreed_start) {
        // Without the flag, a recovery of the metadata may have lost remote.storage.enable=true.
        if (view_.policy.delete_on_disable) add_deletion(segment);
      } else if (view_.policy.compacts && then.get(segment.end_offset, segment.id)) {
        add_deletion(segment);  // it could bring back compacted records
      } else {
        // If tiering is turned on before a deletion is committed, replicas drop their copies of the segment.
        plan_.awaits_replicas = true;
      }
      return plan_.deletions.size() < max_deletions_;
    };
    table_.for_each_finished(Offset(0), visit);
    table_.for_each_unfinished(visit);
    return std::move(plan_);
  }

 private:
  struct Stretch {                 // of the log, from some offset
    const RemoteSegment* segment;  // null: it is missing
    Offset end;
    int64_t bytes;
  };

  std::optional<Stretch> stretch_at(Offset offset) const {
    // A segment may begin with offsets that have no epoch: old formats, or a gap from compaction.
    if (offset >= view_.local_start && !view_.epochs.empty())
      offset = std::max(offset, view_.epochs.front().start);
    if (offset >= view_.pending_start) return std::nullopt;
    if (const RemoteSegment* segment = table_.find(view_.epochs, offset)) {
      const Offset end = std::min(segment->agrees_until(view_.epochs, offset), view_.pending_start);
      if (end <= offset) return std::nullopt;
      // The size of a part is unknown, and an estimate could delete records that retention.bytes keeps.
      const bool is_whole =
          offset <= segment->first_comparable(view_.epochs) && end == segment->next_offset();
      return Stretch{segment, end, is_whole ? segment->size_bytes : 0};
    }
    const Offset end =
        std::min(table_.first_covered(view_.epochs, offset).value_or(view_.local_start), view_.local_start);
    if (end <= offset) return std::nullopt;
    return Stretch{nullptr, end, 0};
  }

  int64_t excess_bytes() const {
    const int64_t limit = view_.policy.retention_bytes;
    if (limit < 0 || table_.finished_bytes() + view_.committed_bytes <= limit) return 0;
    int64_t total = view_.committed_bytes;
    for (auto each = stretch_at(view_.log_start); each; each = stretch_at(each->end)) total += each->bytes;
    return total - limit;
  }

  // Otherwise notes when it will be.
  bool is_expired(const RemoteSegment& segment) {
    if (view_.policy.retention_ms < 0) return false;
    const WallMs newest = segment.max_timestamp >= 0 ? segment.max_timestamp : segment.event_timestamp;
    const WallMs at = wall_after(wall_after(newest, view_.policy.retention_ms), 1);
    if (at > now_ms_) plan_.next_ms = std::min(at, plan_.next_ms.value_or(at));
    return at <= now_ms_;
  }

  void raise_log_start() {
    int64_t excess = excess_bytes();
    while (const auto oldest = stretch_at(plan_.log_start)) {
      const bool too_large = excess > 0 && excess >= oldest->bytes;
      if (oldest->segment && !too_large && !is_expired(*oldest->segment)) return;
      if (oldest->end > view_.high_watermark) {
        plan_.awaits_replicas = true;
        return;
      }
      if (!oldest->segment && plan_.log_start > view_.log_start) return;  // a gap gets a plan of its own
      excess -= oldest->bytes;
      plan_.log_start = oldest->end;
      plan_.skips_missing = !oldest->segment;
      if (plan_.skips_missing) return;
    }
  }

  bool has_later_leader() const {
    bool found = false;
    table_.for_each_finished(view_.pending_start - int64_t{1}, [&](const RemoteSegment& segment) {
      found = segment.epochs.back().epoch > view_.epoch;
      return !found;
    });
    return found;
  }

  // The end of the offsets that the log shares with the segment; nullopt if there are none.
  std::optional<Offset> shared_end(const RemoteSegment& segment) const {
    const Offset begin = std::max(segment.first_comparable(view_.epochs), view_.log_start);
    const Offset end = segment.agrees_until(view_.epochs, begin);
    return end > begin ? std::optional(end) : std::nullopt;
  }

  // A replica outside the ISR may still have a discarded epoch history, and an unclean election may bring it back.
  bool may_discard(const RemoteSegment& segment) const {
    return view_.all_replicas_in_sync && segment.epochs.back().epoch < view_.epoch;
  }

  void add_deletion(const RemoteSegment& segment) {
    if (plan_.deletions.size() >= max_deletions_ || segment.state == SegmentState::kDeleteStarted ||
        segment.epochs.back().epoch > view_.epoch)
      return;
    plan_.deletions.emplace_back(segment).state = SegmentState::kDeleteStarted;
  }

  // False if the segment reaches into the log.
  bool delete_if_below_start(const RemoteSegment& segment) {
    if (segment.end_offset >= view_.log_start) return false;
    if (segment.end_offset < view_.agreed_start)
      add_deletion(segment);
    else
      plan_.awaits_replicas = true;
    return true;
  }

  // A discarded segment stays until it expires: after the loss of every replica, it is the only copy of its records.
  void delete_finished() {
    table_.for_each_finished(Offset(0), [this](const RemoteSegment& segment) {
      if (!delete_if_below_start(segment)) {
        if (shared_end(segment)) return false;
        if (may_discard(segment) && is_expired(segment)) discard(segment);
      }
      return plan_.deletions.size() < max_deletions_;
    });
  }

  // A follower with a lower log start offset may still serve the segment's beginning.
  void discard(const RemoteSegment& segment) {
    if (view_.agreed_start < view_.log_start)
      plan_.awaits_replicas = true;
    else
      add_deletion(segment);
  }

  // No later upload has the offsets below the log start, so the sweeper would wait for ever.
  bool is_replaced_from_log_start(const RemoteSegment& attempt) const {
    return attempt.start_offset < view_.log_start &&
           table_.covered_until(view_.epochs, view_.log_start) > attempt.end_offset;
  }

  // The catalog's sweeper deletes the other abandoned attempts that later uploads replace.
  void delete_attempts() {
    table_.for_each_unfinished([this](const RemoteSegment& segment) {
      if (segment.state != SegmentState::kCopyStarted || delete_if_below_start(segment)) return;
      if (segment.is_within(view_.epochs, view_.log_end)
              ? is_replaced_from_log_start(segment)
              : may_discard(segment) && shared_end(segment) <= view_.pending_start)
        discard(segment);
    });
  }

  const LeaderView& view_;
  const SegmentTable& table_;
  const WallMs now_ms_;
  const size_t max_deletions_;
  RetentionPlan plan_;
};

}  // namespace

RetentionPlan plan_retention(const LeaderView& view, const SegmentTable& table, WallMs now_ms,
                             size_t max_deletions) {
  return RetentionPlanner(view, table, now_ms, max_deletions).retain();
}

RetentionPlan plan_disabling(const LeaderView& view, const SegmentTable& table, const SegmentTable& then,
                             WallMs now_ms, size_t max_deletions) {
  return RetentionPlanner(view, table, now_ms, max_deletions).disable(then);
}

}  // namespace moldau::tiered
