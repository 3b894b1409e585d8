#include "coordinator/group/streams/streams_group.h"

#include <fmt/format.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/planted_bug.h"
#include "coordinator/group/streams/streams_records.h"

namespace moldau::streams {
namespace {

constexpr int16_t kFirstCommitOfStreamsMembers = 9;

uint64_t endpoint_hash(const Member& member) {
  const auto& endpoint = member.metadata->endpoint;
  if (!endpoint) return 0;
  std::string text = fmt::format("{}:{}", endpoint->host, endpoint->port);
  for (const auto& [task, copy] : member.current->assigned)
    text += fmt::format(" {}_{}:{}", task.subtopology, task.partition, static_cast<int>(copy.role));
  return XXH3_64bits(text.data(), text.size());
}

}  // namespace

// Kafka fails to load the group's tombstone unless those of the members and the assignment precede it.
void StreamsGroup::add_tombstones(std::vector<CoordinatorRecord>& records) const {
  members_.for_each([&](const std::string& id, const Member&) {
    std::ranges::move(member_tombstones(id_, id), std::back_inserter(records));
  });
  targets_.for_each([&](const std::string& id, const auto&) {
    if (!member(id)) std::ranges::move(member_tombstones(id_, id), std::back_inserter(records));
  });
  std::ranges::move(group_tombstones(id_), std::back_inserter(records));
}

Result<CommitPermit> StreamsGroup::permit_commit(const Committer& committer) const {
  const bool is_tool = committer.epoch < 0 && is_empty();
  const bool is_old_producer = committer.transactional && committer.epoch == -1 &&
                               committer.member_id.empty() && !committer.instance_id;
  if (is_tool || is_old_producer) return CommitPermit();
  const Member* sender = member(committer.member_id);
  if (!sender) return fail(ErrorCode::kUnknownMemberId);
  if (!committer.transactional && committer.version < kFirstCommitOfStreamsMembers)
    return fail(ErrorCode::kUnsupportedVersion);
  const CurrentAssignment* current = sender->current.get();
  if (committer.epoch == current->epoch) return CommitPermit();
  if (committer.epoch > current->epoch || !topology_) return fail(ErrorCode::kStaleMemberEpoch);
  // A commit may cross a heartbeat. An older epoch is good for the tasks that the member has run ever since.
  return [this, current, epoch = committer.epoch](std::string_view topic, const TopicPartition& partition) {
    const Subtopology* reader = topology_->reader_of(topic);
    if (!reader) return ErrorCode::kStaleMemberEpoch;
    const TaskId task{std::string(reader->subtopology_id), partition.partition.value};
    for (const Tasks* tasks : {&current->assigned, &current->revoking})
      if (has_copy(*tasks, task, Role::kActive) && tasks->at(task).epoch <= epoch) return ErrorCode::kNone;
    return ErrorCode::kStaleMemberEpoch;
  };
}

ErrorCode StreamsGroup::check_offset_fetch(std::optional<std::string_view> member_id, int32_t epoch) const {
  if (!member_id) return epoch < 0 ? ErrorCode::kNone : ErrorCode::kUnknownMemberId;
  const Member* sender = member(*member_id);
  if (!sender) return ErrorCode::kUnknownMemberId;
  return sender->current->epoch == epoch ? ErrorCode::kNone : ErrorCode::kStaleMemberEpoch;
}

std::optional<CoordinatorRecord> StreamsGroup::unchanged_since_record(WallMs now) const {
  if (!is_empty() || has_assignment_time()) return std::nullopt;
  return assignment_epoch_record(id_, metadata_.epoch, now);
}

State StreamsGroup::state() const {
  if (is_empty()) return State::kEmpty;
  if (!topology_ || topology_->epoch() != metadata_.validated_topology_epoch) return State::kNotReady;
  if (metadata_.epoch > assignment_epoch_) return State::kAssigning;
  bool stable = true;
  members_.for_each([&](const std::string&, const Member& m) {
    stable = stable && m.current->has_reached(assignment_epoch_);
  });
  return stable ? State::kStable : State::kReconciling;
}

const Member* StreamsGroup::static_member(std::string_view instance_id) const {
  const std::string* id = by_instance_.find(instance_id);
  return id ? member(*id) : nullptr;
}

const Tasks& StreamsGroup::target(std::string_view member_id) const {
  static const Tasks kNoTasks;
  const auto* found = targets_.find(member_id);
  return found ? **found : kNoTasks;
}

bool StreamsGroup::is_taken(const TaskId& task, Role role, const Member& by) const {
  const std::vector<Holder>* holders = holders_.find(task);
  return holders && std::ranges::any_of(*holders, [&](const Holder& holder) {
           if (holder.member == by.id) return false;
           if (is_planted(role == Role::kActive && holder.role == Role::kActive
                              ? PlantedBug::kAssignsUnrevokedTask
                              : PlantedBug::kAssignsSecondTaskCopy))
             return false;
           return (role == Role::kActive && holder.role == Role::kActive) ||
                  member(*holder.member)->metadata->process_id == by.metadata->process_id;
         });
}

int32_t StreamsGroup::endpoints_epoch() const {
  if (endpoints_hash_ == 0) return 0;
  const uint64_t hash = endpoints_hash_ + static_cast<uint64_t>(metadata_.topics_hash);
  return static_cast<int32_t>(hash % std::numeric_limits<int32_t>::max()) + 1;
}

void StreamsGroup::set_assignment_epoch(int32_t epoch, WallMs assigned_at) {
  assignment_epoch_ = epoch;
  assigned_at_ = assigned_at;
}

void StreamsGroup::set_member(std::string_view id, std::shared_ptr<const MemberMetadata> metadata) {
  Member changed = take_member(id);
  changed.metadata = std::move(metadata);
  if (changed.metadata) put_member(changed);
}

void StreamsGroup::set_current(std::string_view id, std::shared_ptr<const CurrentAssignment> current) {
  if (!current && !member(id)) return;
  Member changed = take_member(id);
  changed.current =
      current ? std::move(current)
              : std::make_shared<const CurrentAssignment>(CurrentAssignment{kLeaveEpoch, kLeaveEpoch});
  put_member(changed);
}

void StreamsGroup::set_target(std::string_view id, std::shared_ptr<const Tasks> target) {
  if (target)
    targets_.set(std::string(id), std::move(target));
  else
    targets_.erase(id);
}

Member StreamsGroup::take_member(std::string_view id) {
  if (!member(id))
    return {std::make_shared<const std::string>(id), std::make_shared<const MemberMetadata>(),
            std::make_shared<const CurrentAssignment>()};
  Member taken = *member(id);
  if (const auto& instance = taken.metadata->instance_id; instance && static_member(*instance) == member(id))
    by_instance_.erase(*instance);
  members_.erase(id);
  endpoints_hash_ -= endpoint_hash(taken);
  for (const Tasks* tasks : {&taken.current->assigned, &taken.current->revoking}) {
    for (const auto& [task, copy] : *tasks) {
      bool unused = false;
      holders_.update(task, [&](std::vector<Holder>& holders) {
        std::erase_if(holders, [&](const Holder& holder) { return holder.member == taken.id; });
        unused = holders.empty();
      });
      if (unused) holders_.erase(task);
    }
  }
  return taken;
}

void StreamsGroup::put_member(const Member& member) {
  members_.set(*member.id, member);
  if (member.metadata->instance_id) by_instance_.set(*member.metadata->instance_id, *member.id);
  endpoints_hash_ += endpoint_hash(member);
  for (const Tasks* tasks : {&member.current->assigned, &member.current->revoking}) {
    for (const auto& [task, copy] : *tasks) {
      const Holder holder{member.id, copy.role};
      if (!holders_.update(task, [&](std::vector<Holder>& holders) { holders.push_back(holder); }))
        holders_.set(task, {holder});
    }
  }
}

}  // namespace moldau::streams
