// AckPolicy: when a produce with acks=all may be appended, and when it is acknowledged. Pure.
#pragma once
#include <cstdint>
#include <optional>

#include "base/error_code.h"
#include "replication/leader.h"

namespace moldau {

// Every acknowledgement waits for the high watermark. A producer may ask for more copies than that takes.
// The leader's present rules decide, so a change of the configuration also applies to requests that already wait.
struct AckPolicy {
  static constexpr int16_t kWholeIsr = -1;

  int16_t copies = 0;  // in-sync replicas that must have the batch; 0: the producer asks for no number

  // False: NOT_ENOUGH_REPLICAS.
  bool admits(const Leader& leader) const { return leader.has_min_isr() && fits_isr(leader); }

  // The result for a batch that ends at `end`; nullopt: keep waiting.
  std::optional<ErrorCode> decide(const Leader& leader, Offset end) const {
    if (leader.high_watermark() < end) return std::nullopt;
    // The ISR may have shrunk since the append.
    if (!leader.has_min_maximal_isr()) return ErrorCode::kNotEnoughReplicasAfterAppend;
    if (copies == 0 && !leader.is_opt_in()) return ErrorCode::kNone;
    if (!fits_isr(leader)) return ErrorCode::kNotEnoughReplicasAfterAppend;
    const bool enough =
        copies > 0 ? leader.in_sync_copies(end) >= static_cast<size_t>(copies) : leader.is_on_whole_isr(end);
    if (!enough) return std::nullopt;
    return ErrorCode::kNone;
  }

  auto operator<=>(const AckPolicy&) const = default;

 private:
  bool fits_isr(const Leader& leader) const { return copies <= static_cast<int>(leader.isr().size()); }
};

}  // namespace moldau
