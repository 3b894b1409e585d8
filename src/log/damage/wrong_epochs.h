// No checksum covers a batch's leader epoch, so a batch that has no other fault can get it back from the log's history. Pure.
#pragma once
#include <optional>
#include <string>

#include "log/damage/log_damage.h"
#include "log/state/leader_epochs.h"

namespace moldau {

// The bytes of `range` with the epochs of `history`. Nullopt unless they are intact batches that fill its offsets.
std::optional<std::string> with_epochs_of(const LeaderEpochs& history, const DamagedRange& range,
                                          std::string bytes, bool compacted);

}  // namespace moldau
