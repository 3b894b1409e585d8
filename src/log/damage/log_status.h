// LogStatus: how far a replica's log can be trusted (docs/internals/trusted-logs.md). The manifest stores it.
//
// A start, a withdrawn claim or a possibly missed reassignment lowers it. Only being in a leader's ISR raises it.
#pragma once
#include <cstdint>

namespace moldau {

// From best to worst.
enum class LogStatus : uint8_t {
  kComplete,     // it has every record that it has acknowledged
  kUnverified,   // no loss is known, but it may be an old copy, or lack its last records after a power loss
  kShort,        // it has lost records, so the controller must not count it as in sync
  kReplacement,  // it stands in for a log that may still exist on an absent disk
};

}  // namespace moldau
