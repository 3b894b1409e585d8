// The checks of an append that a caller can also try without writing.
#pragma once
#include <string>

#include "log/write/log_appender.h"

namespace moldau {

inline ProducerAppend::Rules producer_rules(const AppendOptions& how, const LogOptions& options) {
  return {how.origin, how.guard, how.transaction_version, how.may_skip_sequences,
          options.transaction_partition_verification};
}

// `log` is asked for its name only after a refusal, because that allocates.
Status check_fits_segment(const auto& log, Bytes batches, const AppendOptions& how,
                          const LogOptions& options) {
  if (how.origin == AppendOrigin::kReplication || std::ssize(batches) <= options.segment_bytes) return {};
  return fail(ErrorCode::kRecordListTooLarge,
              log.name() + ": " + std::to_string(batches.size()) +
                  " bytes don't fit a segment of segment.bytes=" + std::to_string(options.segment_bytes));
}

}  // namespace moldau
