// For tests: a groups port that notes what it is asked; the test answers.
#pragma once
#include <vector>

#include "api/test_asked.h"
#include "base/java_text.h"
#include "ports/groups.h"

namespace moldau::api::testing {

class TestGroups final : public ports::GroupsPort {
 public:
  PartitionId partition_for(const io::Lane&, const TopicImage& offsets_topic,
                            std::string_view group) const override {
    return PartitionId(coordinator_partition(group, static_cast<int32_t>(offsets_topic.partitions.size())));
  }

#define MOLDAU_TEST_GROUP_CALL(method, name, list)                                         \
  void method(ports::RequestContext context, ports::Kept<protocol::name##Request> request, \
              ports::Answer<protocol::name##Response> answer) override {                   \
    list.push_back({std::move(context), std::move(request), std::move(answer)});           \
  }                                                                                        \
  std::vector<Asked<protocol::name##Request, protocol::name##Response>> list;

  MOLDAU_TEST_GROUP_CALL(join, JoinGroup, joins)
  MOLDAU_TEST_GROUP_CALL(sync, SyncGroup, syncs)
  MOLDAU_TEST_GROUP_CALL(heartbeat, Heartbeat, heartbeats)
  MOLDAU_TEST_GROUP_CALL(leave, LeaveGroup, leaves)
  MOLDAU_TEST_GROUP_CALL(commit, OffsetCommit, commits)
  MOLDAU_TEST_GROUP_CALL(delete_offsets, OffsetDelete, offset_deletions)
  MOLDAU_TEST_GROUP_CALL(fetch, OffsetFetch, fetches)
  MOLDAU_TEST_GROUP_CALL(describe, DescribeGroups, descriptions)
  MOLDAU_TEST_GROUP_CALL(remove, DeleteGroups, deletions)
  MOLDAU_TEST_GROUP_CALL(list, ListGroups, listings)
  MOLDAU_TEST_GROUP_CALL(consumer_heartbeat, ConsumerGroupHeartbeat, consumer_heartbeats)
  MOLDAU_TEST_GROUP_CALL(describe_consumers, ConsumerGroupDescribe, consumer_descriptions)
#undef MOLDAU_TEST_GROUP_CALL

  void commit_in_transaction(ports::RequestContext context, TransactionalWriter,
                             ports::Kept<protocol::OffsetCommitRequest> request,
                             ports::Answer<protocol::OffsetCommitResponse> answer) override {
    commit(std::move(context), std::move(request), std::move(answer));
  }
};

}  // namespace moldau::api::testing
