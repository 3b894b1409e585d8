// What one lane counted of the SASL exchanges on one listener. Counters only grow.
#pragma once
#include <cstdint>

namespace moldau::metrics {

struct AuthenticationCounts {
  int64_t succeeded = 0, failed = 0;
  int64_t reauthenticated = 0, reauthentications_failed = 0;
  int64_t expired = 0;  // connections that were closed for a request after the end of their session
};

}  // namespace moldau::metrics
