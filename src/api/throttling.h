// Charges requests to the client quotas. Nothing here is called while the node has no quota.
//
// A produce is charged when it is dispatched, not when it is answered as in Kafka. Several produces of a connection are handled
// at once, and the first one above the quota has to hold back those behind it.
#pragma once
#include <optional>

#include "api/access_rule.h"
#include "api/call.h"

namespace moldau::api {

struct Services;

// The dispatcher has one around each handler. It throttles the call, and charges the time until its destruction to the
// request quota. That time therefore delays the client's next request.
class QuotaScope {
 public:
  QuotaScope(const Services& services, Call& call, AccessRule rule);
  ~QuotaScope();
  QuotaScope(const QuotaScope&) = delete;
  QuotaScope& operator=(const QuotaScope&) = delete;

 private:
  std::optional<ports::RequestContext> timed_;  // nullopt: no request quota applies
  Instant began_;
};

// For a consumer's call that has quotas. A larger response than this would be throttled every time.
int32_t max_fetch_bytes(const Call& call);
// True if the call is throttled. Then nothing is charged, and the response must be empty.
bool throttle_fetch(Call& call, int64_t response_bytes, Instant now);
// A share consumer gets the records that exceed its quota: dropping them would use up one of their deliveries.
// Its pauses are short, because they delay its acknowledgements. With 0 bytes, true means that it must acquire nothing.
bool charge_share_fetch(Call& call, int64_t response_bytes);

}  // namespace moldau::api
