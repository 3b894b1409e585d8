// The bytes of a damaged range, for a replica that has no other copy to repair it from.
#pragma once
#include <functional>
#include <string>

#include "log/log.h"

namespace moldau {

// Blocking work that returns them, or nothing after an error. Null if log/damage/wrong_epochs.h could not use them.
std::function<std::string()> prepare_own_copy(const Log& log, const DamagedRange& range);

}  // namespace moldau
