// A repair may have written batches without a successful sync. They look intact only while the page cache has them.
#pragma once
#include "log/parts/log_parts.h"

namespace moldau {

// Writes the valid batches inside the stored ranges again, durably. Call it before a check can shrink those ranges. Blocking.
io::IoStatus sync_interrupted_repairs(const LogParts& log);

}  // namespace moldau
