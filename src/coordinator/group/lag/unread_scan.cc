#include "coordinator/group/lag/unread_scan.h"

#include <algorithm>

#include "record/batch_walk.h"
#include "record/record_reader.h"

namespace moldau {
namespace {

// Call it for each batch in order: a marker removes its transaction from `aborted`.
bool is_delivered(const BatchHeader& batch, std::vector<ports::AbortedRange>& aborted) {
  const auto contains_batch = [&batch](const ports::AbortedRange& range) {
    return range.producer_id == batch.producer_id() && range.first_offset <= batch.last_offset();
  };
  if (!batch.is_control()) return !batch.is_transactional() || std::ranges::none_of(aborted, contains_batch);
  std::erase_if(aborted, contains_batch);
  return false;
}

}  // namespace

std::optional<UnreadScan> scan_unread(Bytes batches, std::vector<ports::AbortedRange> aborted,
                                      std::span<const Offset> offsets) {
  UnreadScan scan{{}, Offset(0)};
  const auto visit = [&](const RecordSummary& record) {
    for (; !offsets.empty() && offsets.front() <= record.offset; offsets = offsets.subspan(1))
      scan.found.push_back({record.offset, record.timestamp});
    return offsets.empty() ? Visit::kStop : Visit::kNext;
  };
  RecordReader reader(RecordLimits::stored());
  BatchWalk walk(batches, CrcCheck::kTrust);  // the log has verified them
  for (NextBatch batch = walk.next(); batch.whole() && !offsets.empty(); batch = walk.next()) {
    scan.next = batch.last_offset() + int64_t{1};
    const bool is_legacy = batch.what == BatchFound::kOldMagic;
    if (!(is_legacy || is_delivered(batch.header(), aborted)) || scan.next <= offsets.front()) continue;
    const RecordsOutcome outcome =
        is_legacy ? reader.for_each_stored(batch.bytes, visit) : reader.scan(batch.header(), visit);
    if (!outcome.ok()) return std::nullopt;
  }
  if (walk.position() == 0) return std::nullopt;
  return scan;
}

}  // namespace moldau
