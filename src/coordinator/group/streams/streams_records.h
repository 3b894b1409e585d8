// The records of streams groups in __consumer_offsets, as Kafka 4.4 writes them: types 17 and 19 to 23.
#pragma once
#include "coordinator/group/common/group_map.h"
#include "coordinator/group/common/group_record.h"
#include "coordinator/group/streams/streams_group.h"

namespace moldau::streams {

CoordinatorRecord group_metadata_record(std::string_view group, const GroupMetadata& metadata);
CoordinatorRecord topology_record(std::string_view group, const TopologyValue& topology);
CoordinatorRecord assignment_epoch_record(std::string_view group, int32_t epoch, WallMs assigned_at);
CoordinatorRecord member_record(std::string_view group, std::string_view member,
                                const MemberMetadata& metadata);
CoordinatorRecord target_record(std::string_view group, std::string_view member, const Tasks& target);
CoordinatorRecord current_record(std::string_view group, std::string_view member,
                                 const CurrentAssignment& current);
// Both are in an order that Kafka can load.
std::vector<CoordinatorRecord> member_tombstones(std::string_view group, std::string_view member);
std::vector<CoordinatorRecord> group_tombstones(std::string_view group);

std::vector<protocol::GroupRecordType> record_types();
// The record has one of these types. One that cannot be decoded changes nothing.
Status apply_record(StreamsGroup& group, Bytes key, std::optional<Bytes> value);
// Also creates and removes groups. Records may come in any order that compaction can leave.
Status replay_record(GroupMap& groups, Bytes key, std::optional<Bytes> value);

}  // namespace moldau::streams
