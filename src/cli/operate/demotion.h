// `moldau broker demote` and `moldau broker promote`.
#pragma once
#include "cli/session.h"

namespace moldau::cli {

// Waits until the broker leads nothing. It fails if some partition has no other replica that can lead; the demotion then stays.
Status demote_broker(Session& session, int32_t broker);
Status promote_broker(Session& session, int32_t broker);

}  // namespace moldau::cli
