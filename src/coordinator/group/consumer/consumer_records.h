// The records of consumer groups in __consumer_offsets, as Kafka 4.4 writes them. A null value gives a tombstone.
#pragma once
#include <optional>
#include <string_view>
#include <vector>

#include "coordinator/group/common/group_map.h"
#include "coordinator/group/common/group_record.h"
#include "coordinator/group/consumer/consumer_group.h"

namespace moldau::consumer {

CoordinatorRecord epoch_record(std::string_view group, int32_t epoch, int64_t metadata_hash);
CoordinatorRecord assignment_epoch_record(std::string_view group, int32_t epoch, WallMs assigned_at);
CoordinatorRecord partition_metadata_tombstone(std::string_view group);
CoordinatorRecord metadata_record(std::string_view group, std::string_view member,
                                  const MemberMetadata* value);
CoordinatorRecord current_record(std::string_view group, std::string_view member,
                                 const CurrentAssignment* value);
CoordinatorRecord target_record(std::string_view group, std::string_view member, const Assignment* value);
CoordinatorRecord regex_record(std::string_view group, std::string_view regex, const ResolvedRegex* value);

// Appends the tombstones that remove the group. Kafka fails to load them in any other order.
void add_tombstones(const ConsumerGroup& group, std::vector<CoordinatorRecord>& records);

std::vector<protocol::GroupRecordType> record_types();
// For a record of one of these types. Errors: CORRUPT_MESSAGE, UNSUPPORTED_VERSION.
Status replay_record(GroupMap& groups, protocol::GroupRecordType type, Bytes key, std::optional<Bytes> value);

}  // namespace moldau::consumer
