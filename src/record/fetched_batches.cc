#include "record/fetched_batches.h"

namespace moldau {

Result<Bytes> whole_batches(Bytes records, std::optional<LeaderEpoch> newest) {
  BatchWalk walk(records);
  for (;;) {
    const NextBatch next = walk.next();
    if (next.what == BatchFound::kEnd || next.what == BatchFound::kTruncated)
      return records.first(walk.position());
    if (next.whole() && !newest) continue;
    if (next.what != BatchFound::kBatch) return fail(ErrorCode::kCorruptMessage, describe(next));
    if (const LeaderEpoch epoch = next.header().leader_epoch(); newest && epoch > *newest)
      return fail(ErrorCode::kCorruptMessage, "it has leader epoch " + std::to_string(epoch.value) +
                                                  ", which is later than the current leader epoch " +
                                                  std::to_string(newest->value));
  }
}

}  // namespace moldau
