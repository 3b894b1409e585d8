// What a mirror means for the requests of clients to one partition. Each function needs the log.
#pragma once
#include "ports/partitions.h"
#include "replication/replica/partition_log.h"

namespace moldau {

std::optional<LogSeal> own_seal(const PartitionLog& owner);  // not one that was copied from the source
// The log's producers are still those of a mirror's source.
bool lacks_seal(const PartitionLog& owner);
// No transaction of the source has to be aborted, so the seal can wait for the first local write.
bool can_defer_seal(const PartitionLog& owner);
// The mirror has stopped, and the next write must append the seal first.
bool is_seal_due(const PartitionLog& owner);
// The end of the log still belongs to a mirror's source.
inline bool is_unfinished_copy(const PartitionLog& owner) {
  return lacks_seal(owner) && !is_seal_due(owner);
}
// Why clients may not change the log.
std::optional<Error> mirror_refusal(const PartitionLog& owner);
// Where a leader epoch of the source ends, for a client that has moved here. Nullopt: the epoch is a local one.
std::optional<Offset> end_of_source_epoch(const PartitionLog& owner, LeaderEpoch epoch);

// The partition was added here after a stop, which restored metadata may have lost. It has nothing to seal.
bool was_never_copied(const PartitionLog& owner);

}  // namespace moldau
