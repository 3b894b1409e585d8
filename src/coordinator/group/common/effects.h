// Effects: what an operation on a shard wants done, in this order:
//
//   1  `records` are appended, all in one batch if `atomic`, otherwise in as many as it takes
//   2  with `replay` those that were appended are replayed
//   3  `then`, if set, gets the append's result within the same operation, and returns the next effects
//   4  answers leave when everything that was appended by now is committed
//
// If the append fails, the error takes the place of the operation's own answer. But if the next
// effects have `replay`, their records replace the refused ones, and their append decides.
#pragma once
#include <functional>
#include <vector>

#include "base/arena.h"
#include "base/time.h"
#include "coordinator/group/common/group_events.h"
#include "coordinator/group/common/group_record.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/sync_group.h"

namespace moldau {

using CallId = uint64_t;  // names a request whose answer may come later; given by the caller

struct JoinReply {
  CallId call;
  protocol::JoinGroupResponse response;  // views into `arena`
  Arena arena;
};
struct SyncReply {
  CallId call;
  protocol::SyncGroupResponse response;
  Arena arena;
};

struct Effects : ShardWrite {
  std::move_only_function<Effects(ErrorCode of_the_append, Moment now)> then;
  std::vector<JoinReply> joins;
  std::vector<SyncReply> syncs;
  std::vector<GroupEvent> events;
};

// An operation with an answer of its own. The response's views point into the request or `arena`.
template <class Response>
struct Outcome {
  Response response;
  Arena arena;
  Effects effects;
};

}  // namespace moldau
