#include "coordinator/group/streams/streams_draft.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/assert.h"
#include "coordinator/group/streams/sticky_assignor.h"

namespace moldau::streams {

void StreamsDraft::write(CoordinatorRecord record) {
  const Status applied = apply_record(group_, as_bytes(record.key), record.value_bytes());
  ASSERT(applied, "SG1: a planned record can be replayed");
  records_.push_back(std::move(record));
}

void StreamsDraft::start_rebalance(GroupMetadata metadata, std::string cause) {
  const bool wraps = metadata.epoch == std::numeric_limits<int32_t>::max();
  metadata.epoch = wraps ? kFirstGroupEpoch : metadata.epoch + 1;
  write(group_metadata_record(group_.id(), metadata));
  if (wraps) write(assignment_epoch_record(group_.id(), 0, 0));
  cause_ = std::move(cause);
}

void StreamsDraft::erase_member(const std::string& id) {
  group_.memory().reported.erase(id);
  for (CoordinatorRecord& record : member_tombstones(group_.id(), id)) write(std::move(record));
}

void StreamsDraft::remove_member(const std::string& id, std::string_view action) {
  const MemberMetadata& member = *group_.member(id)->metadata;
  std::string cause = member_action(id, member.client_id, member.client_host, action);
  erase_member(id);
  start_rebalance(group_.metadata(), std::move(cause));
  if (group_.is_empty()) write(assignment_epoch_record(group_.id(), group_.metadata().epoch, 0));
}

void StreamsDraft::finish(Effects& out) {
  if (records_.empty()) return;
  out.replay = out.any_size = true;
  std::ranges::move(records_, std::back_inserter(out.records));
  const int32_t epoch = group_.metadata().epoch;
  if (cause_) out.events.push_back(rebalance_started(group_, epoch, *cause_));
  const State state = group_.state();
  if ((state == State::kStable || state == State::kEmpty) && (cause_ || state != before_.state()))
    out.events.push_back(rebalance_completed(group_, epoch, kStickyAssignor));
}

}  // namespace moldau::streams
