// ScannedBatch: what a pass over a segment knows about one batch, without its records. Pure.
#pragma once
#include <optional>

#include "log/state/batch_frame.h"
#include "record/control_record.h"

namespace moldau {

struct ScannedBatch {
  BatchFrame frame;
  int64_t position = 0;
  uint8_t header[kBatchHeaderSize] = {};  // format 2 only
  std::optional<EndTransactionMarker> marker;

  int64_t end_position() const { return position + frame.size; }
};

}  // namespace moldau
