// One pass of automatic healing: it reviews its running moves, starts new ones, and updates throttles and the journal, all in
// one atomic plan. A move is an ordinary reassignment (KIP-455). Pure. See docs/operate/healing.md.
//
// Invariants
//   H1  only a partition with a leader is changed: otherwise any replica may hold the only complete log
//   H2  an original replica leaves only when the reassignment completes, so when its replacement is in the ISR
//   H3  a cancellation removes no replica that is in the ISR or eligible to lead
//   H4  a user's reassignment is never changed
//   H5  no move starts while auto.heal.max.moves partitions with a leader are moving; growth has a higher default
//   H6  only the replacement of a lost broker, and growth, may reduce a partition's racks or use a filling disk, so no move undoes another
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "controller/healing/memory.h"
#include "controller/state/controller_view.h"
#include "controller/status/healing_status.h"

namespace moldau::healing {

struct Outcome {
  HealingStatus status;            // its counters are those of this pass
  std::vector<std::string> lines;  // for the log
  std::optional<Instant> next_deadline;
};

// Whether some topic may be able to grow (controller/configs/replica_goals.h).
bool has_replica_goals(const ClusterImage& image);

Plan<Outcome> plan_pass(const ControllerView& view, Memory& memory, Instant now);

}  // namespace moldau::healing
