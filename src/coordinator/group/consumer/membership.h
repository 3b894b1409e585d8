// Which member a request is about: the checks that the requests of both protocols share. The errors are Kafka's.
#pragma once
#include <optional>
#include <string_view>

#include "base/result.h"
#include "coordinator/group/consumer/consumer_groups.h"

namespace moldau::consumer {

using InstanceId = std::optional<std::string_view>;

// Errors: UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID.
Result<const Member*> find_member(const ConsumerGroup& group, std::string_view member_id,
                                  InstanceId instance_id);

// Error: GROUP_MAX_SIZE_REACHED.
Status check_capacity(const ConsumerGroup& group, const Options& options, std::string_view member_id,
                      InstanceId instance_id);

// If the instance id has a member, `member_id` takes its place.
void replace_static_member(GroupDraft& draft, MemberTimers& timers, std::string_view member_id,
                           InstanceId instance_id);

// Stores the metadata if it is new, and increases the group epoch if the assignment depends on the change or on new topic
// metadata. Returns whether the member's subscription changed. Error: INVALID_REGULAR_EXPRESSION.
Result<bool> update_member(GroupDraft& draft, ClusterView& cluster, std::string_view member_id,
                           MemberMetadata metadata);

}  // namespace moldau::consumer
