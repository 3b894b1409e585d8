// What a mirror means for the requests of clients to one partition. Each function needs the log.
#pragma once
#include "ports/partitions.h"
#include "replication/replica/partition_log.h"

namespace moldau {

std::optional<LogSeal> own_seal(const PartitionLog& owner);  // not one that was copied from the source
// The end of the log, and its producers, still belong to a mirror's source.
bool is_unsealed_copy(const PartitionLog& owner);
// Why clients may not change the log.
std::optional<Error> mirror_refusal(const PartitionLog& owner);
// Where a leader epoch of the source ends, for a client that has moved here. Nullopt: the epoch is a local one.
std::optional<Offset> end_of_source_epoch(const PartitionLog& owner, LeaderEpoch epoch);

// The partition was added here after a stop, which restored metadata may have lost. It has nothing to seal.
bool was_never_copied(const PartitionLog& owner);

}  // namespace moldau
