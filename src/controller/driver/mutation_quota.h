// The controller mutation quota (KIP-599) of a command's sender.
#pragma once
#include "metadata/topic_access.h"
#include "ports/controller.h"

namespace moldau {

// Empty if the sender has no quota. The result refers to `command`, and sets its throttle time. Requests of newer versions are
// refused while the sender is in debt. Older versions do not know that error, and are only throttled.
TopicAccess::Mutate mutation_quota(ports::ControllerCommand& command, Instant now);

}  // namespace moldau
