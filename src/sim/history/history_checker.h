// check_history: whether what clients saw is what Kafka promises. A pure function over the whole history, O(n log n).
//
//   inconsistent-offset   one offset with two values, acknowledged or seen
//   duplicate             one value at two offsets, though it was sent exactly once
//   lost-write            an acknowledged value isn't at its offset, though something else is, or the log ends before it
//                         or a value that was reported as delivered was never read
//   unseen                an acknowledged value was never read by a reader that came to the end
//   phantom               a value that was never sent, certainly wasn't written, or was read before it was sent
//   torn-batch            a batch's records aren't together
//   poll-skip             a reader's records have a gap
//   nonmonotonic-poll     a reader gets records from before its position
//   beyond-end            a reader gets records from beyond the end that it is told
//   nonmonotonic-send     a producer's later record has a lower offset
//   real-time-order       what was sent after an acknowledgement has a lower offset than what was acknowledged
//   stale-read            the end that the leader tells lies before what it had acknowledged, or told, before it was asked
//   spurious-offset       an acknowledgement or an end that can't be one
//   aborted-read          a value of an aborted transaction was read by who reads committed ones only
//   precommitted-read     a value was read so before its transaction's end was asked for
//   torn-transaction      a part of a transaction was read, another part never
//   circular-information  transactions have read each other's values in a circle
//   lost-commit           a group is told an offset below one that was acknowledged before it asked
//   two-owners            a partition has two owners in one generation
//   older-generation      a partition is assigned in an older generation than before
//   unanswered            an operation that began after everything had healed has no end
//   forbidden-error       an error that no client should get
//
// What is allowed and so isn't looked for: writes of transactions that interleave (G0); loss of what was sent with acks 0 or 1;
// stale reads from a leader that doesn't know yet that it is none (told by the epochs).
#pragma once
#include <string>
#include <vector>

#include "sim/history/history_event.h"

namespace moldau::sim {

struct HistoryFault {
  std::string reason;  // of those above
  std::string text;
};
inline constexpr size_t kMostHistoryFaults = 20;

std::vector<HistoryFault> check_history(const ClientHistory& history);

}  // namespace moldau::sim
