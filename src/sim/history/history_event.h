// HistoryEvent: one thing that a client of a cluster did or was told, in the order of real time. A history is all that
// clients saw; nothing in it comes from inside of a broker. Every record's value is a number that is used once.
//
// An operation begins with one event and ends with another, or never:
//   send ──► acked | delivered (without an offset) | refused (certainly not written) | unknown
//   poll ──► polled | unknown          list ──► listed | unknown
//   commit ──► committed | unknown     ask_commit ──► told_commit | unknown
//   end_transaction ──► transaction_ended | unknown
#pragma once
#include <cstdint>
#include <string>
#include <vector>

namespace moldau::sim {

struct SeenRecord {
  int64_t offset = 0;
  int64_t value = 0;
  int32_t epoch = 0;  // the leader's that wrote it
};

struct HistoryEvent {
  enum class Kind : uint8_t {
    kSend,       // client, operation, partition, records' values, acks, exactly_once, transaction
    kAcked,      // operation, offset of the first record, attempts
    kDelivered,  // operation: the client reports success, because a later batch was acknowledged
    kRefused,    // operation: certainly nothing was written
    kUnknown,    // operation: maybe done, maybe to be done, maybe never
    kPoll,       // client, operation, partition, offset, epoch that the leader has confirmed, committed_only
    kPolled,     // operation, records at or after the offset, end: the first offset that isn't to be read yet
    kList,       // client, operation, partition, epoch: where the log ends
    kListed,     // operation, offset
    kSeek,       // client, partition, offset: the next poll goes on from there
    kCommit,     // client, operation, partition, offset: a group's
    kCommitted,  // operation
    kAskCommit,  // client, operation, partition
    kToldCommit,        // operation, offset
    kOwn,               // client, partition, epoch: it was assigned to it in that generation
    kEndTransaction,    // client, operation, transaction, commits
    kTransactionEnded,  // operation
    kForbidden,         // client: an error that no client should get, text
    kHealed,            // from here on every operation must end
    kEnd,               // partition, offset: a reader that began at 0 has come to the log's end
  };
  Kind kind = Kind::kUnknown;
  int32_t client = 0;
  int32_t operation = 0;  // unique in the history
  int32_t partition = 0;
  int64_t offset = -1;
  int64_t end = -1;
  int32_t epoch = -1;  // -1: not known
  int32_t attempts = 1;
  int32_t transaction = 0;  // 0: none
  int8_t acks = -1;
  bool exactly_once = true;  // of a send: idempotent
  bool committed_only = false;
  bool commits = true;
  std::vector<SeenRecord> records = {};
  std::string text = {};
};

using ClientHistory = std::vector<HistoryEvent>;

}  // namespace moldau::sim
