// What a follower may append of an answer to its fetch.
#pragma once
#include <optional>

#include "base/ids.h"
#include "base/result.h"
#include "record/batch_walk.h"

namespace moldau {

// The whole batches at the front; a last one that is cut off comes whole next time. CORRUPT_MESSAGE: one is damaged, or of a
// later leader epoch than `newest`. With `newest`, formats 0 and 1 are refused too, because they have no leader epoch.
Result<Bytes> whole_batches(Bytes records, std::optional<LeaderEpoch> newest = std::nullopt);

}  // namespace moldau
