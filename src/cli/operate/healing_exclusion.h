// Keeps automatic healing from moving replicas to a broker that is being decommissioned.
#pragma once
#include "cli/session.h"

namespace moldau::cli {

// Adds the broker to auto.heal.excluded.brokers if healing is on. A failure is a warning: the drain works without it.
void exclude_from_healing(Session& session, int32_t broker);
// Removes it from that list, so that its id can be used again.
void end_healing_exclusion(Session& session, int32_t broker);

}  // namespace moldau::cli
