// Calls that change a list of partitions: their bodies, and what their results mean to the user. No I/O.
// A list is not empty, and names each partition once.
#pragma once
#include <map>
#include <span>
#include <vector>

#include "client/groups.h"
#include "console/api/input.h"
#include "console/api/warnings.h"
#include "operations/admin/reassignments.h"

namespace moldau::console {

// The fields `offsets`, `moves` and `partitions` of the three bodies.
Result<std::map<client::TopicPartitionName, int64_t>> parse_new_offsets(const Fields& body);
Result<std::vector<client::ReassignmentWish>> parse_new_reassignments(const Fields& body);
Result<std::vector<client::ReassignmentWish>> parse_cancellations(const Fields& body);

// Not empty, and without repeats. `subject` begins the error message.
Status check_broker_list(const std::vector<int32_t>& ids, std::string_view subject);

// Fails if any partition has an error. The message then says which partitions were changed.
Status commit_outcome(const std::map<client::TopicPartitionName, ErrorCode>& results);
std::unexpected<Error> group_has_members();

// A warning for each partition that was refused. Fails if all were.
Result<Warnings> reassignment_outcome(std::span<const client::ReassignmentAnswer> results);

}  // namespace moldau::console
