#include "controller/state/reported_log.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace moldau {
namespace {

// Of the last record below `offset`.
std::optional<LeaderEpoch> epoch_below(const ReportedLog& log, Offset offset) {
  std::optional<LeaderEpoch> found;
  for (const auto& [epoch, start] : log.epochs)
    if (start < offset) found = epoch;
  return found;
}

// Compaction can only hide the start of an epoch, so a later epoch at the same offset proves that the logs differ.
bool has_later_epoch_below(const ReportedLog& log, const ReportedLog& other, Offset offset) {
  const std::optional<LeaderEpoch> own = epoch_below(log, offset), wanted = epoch_below(other, offset);
  return own && wanted && *own > *wanted;
}

}  // namespace

// Two logs that have the same epoch at an offset are equal up to it.
bool ReportedLog::contains(const ReportedLog& other, Offset up_to) const {
  up_to = std::min(up_to, other.end);
  if (end < up_to) return false;
  // It has started over where the other one's records were deleted, and knows no epoch.
  if (epochs.empty() && start >= up_to && end <= other.end) return true;
  const std::optional<LeaderEpoch> wanted = epoch_below(other, up_to);
  // Retention has deleted those records, but their epochs were not above the first that remains.
  if (!wanted)
    return other.epochs.empty() || committed >= up_to ||
           epoch_below(*this, up_to) <= other.epochs.front().epoch;
  // A replica that copied a compacted log sees an epoch begin late, or not at all. That lies below its high watermark.
  if (committed >= up_to && last_epoch() >= *wanted) return true;
  if (std::ranges::any_of(epochs, [&](const Epoch& e) { return e.epoch == *wanted && e.start >= up_to; }))
    return true;
  if (const std::optional<LeaderEpoch> own = epoch_below(*this, up_to)) return own == wanted;
  return !epochs.empty() && epochs.front().epoch >= *wanted;
}

bool ReportedLog::keeps(const ReportedLog& other) const {
  return end >= other.defended() && !contradicts(other);
}

bool ReportedLog::contradicts(const ReportedLog& other) const {
  const Offset shared = std::min(end, other.defended());
  return !contains(other, shared) ||
         (shared == other.defended() && has_later_epoch_below(*this, other, shared));
}

bool ReportedLog::continues(const ReportedLog& other, Offset up_to) const {
  const std::optional<LeaderEpoch> wanted = epoch_below(other, up_to);
  return up_to <= Offset(0) || (end >= up_to && wanted && epoch_below(*this, up_to) == wanted);
}

bool ReportedLog::is_behind(const ReportedLog& other) const {
  const ReportedLog& shorter = end < other.end ? *this : other;
  if (end != other.end && !epoch_below(shorter, shorter.end)) return end < other.end;
  return std::pair(last_epoch(), end) < std::pair(other.last_epoch(), other.end);
}

}  // namespace moldau
