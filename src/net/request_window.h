// RequestWindow: requests by API of all lanes, and of the last one to two minutes (or since the last look before that, if
// that is longer ago): quantiles since the start of the process would show nothing of today.
#pragma once
#include <map>

#include "base/time.h"
#include "net/request_metrics.h"

namespace moldau::metrics {

class RequestWindow {
 public:
  static constexpr Duration kStep = std::chrono::seconds(60);
  using Counters = std::map<int16_t, ApiCounters>;  // by API key

  void update(Counters of_all_lanes, Instant now);
  const Counters& total() const { return by_api_; }
  // The same, and the fetches of consumers and of followers once more under their own keys.
  const Counters& with_fetch_kinds() const { return now_; }
  Histogram recent(int16_t api_key, Histogram ApiCounters::*times = &ApiCounters::total_time) const;

 private:
  Counters by_api_;
  Counters now_, newer_, older_;  // older_ is what was there one to two steps ago
  Instant newer_at_{};
  bool any_ = false;
};

}  // namespace moldau::metrics
