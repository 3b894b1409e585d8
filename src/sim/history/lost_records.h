// What a history of clients says about lost records. Pure.
#pragma once
#include <map>
#include <string>

#include "sim/history/history_event.h"

namespace moldau::sim {

// An unclean election has lost the partition's records from `offset` on. The history then promises only the earlier ones.
void forget_from(ClientHistory& history, int32_t partition, int64_t offset);

// Describes the first record from the offset `from` on that was acknowledged with acks=all, and that `values` (by offset)
// lacks or has changed. Empty if there is none.
std::string first_lost_record(const ClientHistory& history, int32_t partition, int64_t from,
                              const std::map<int64_t, int64_t>& values);

}  // namespace moldau::sim
