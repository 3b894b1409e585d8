// GroupsPort: the group coordinator of this broker, for request handlers.
//
// Every call may be made on any lane; the answer comes once, on the caller's lane, when what it says is committed. An error
// is one for the whole request: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, or why the records
// could not be stored. JoinGroup and SyncGroup may be answered minutes later.
#pragma once
#include <string>

#include "base/transaction.h"
#include "metadata/cluster_image.h"
#include "ports/request_context.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/consumer_group_heartbeat.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/sync_group.h"

namespace moldau::ports {

class GroupsPort {
 public:
  virtual ~GroupsPort() = default;

  // The partition of __consumer_offsets that holds the group. Call it on `lane`, with the topic from that lane's image; the
  // topic has at least one partition.
  virtual PartitionId partition_for(const io::Lane& lane, const TopicImage& offsets_topic,
                                    std::string_view group) const = 0;

  virtual void join(RequestContext, Kept<protocol::JoinGroupRequest>,
                    Answer<protocol::JoinGroupResponse>) = 0;
  virtual void sync(RequestContext, Kept<protocol::SyncGroupRequest>,
                    Answer<protocol::SyncGroupResponse>) = 0;
  virtual void heartbeat(RequestContext, Kept<protocol::HeartbeatRequest>,
                         Answer<protocol::HeartbeatResponse>) = 0;
  // `members` is filled in, whatever the version.
  virtual void leave(RequestContext, Kept<protocol::LeaveGroupRequest>,
                     Answer<protocol::LeaveGroupResponse>) = 0;
  // Its errors have messages. It and describe_consumers fail with UNSUPPORTED_VERSION if the broker's configuration turns the
  // protocol off; group.version is the caller's to check.
  virtual void consumer_heartbeat(RequestContext, Kept<protocol::ConsumerGroupHeartbeatRequest>,
                                  Answer<protocol::ConsumerGroupHeartbeatResponse>) = 0;
  // Topics are known to exist, and have names and ids.
  virtual void commit(RequestContext, Kept<protocol::OffsetCommitRequest>,
                      Answer<protocol::OffsetCommitResponse>) = 0;
  // Like commit(), for TxnOffsetCommit. The context has the OffsetCommit version with the same error codes.
  virtual void commit_in_transaction(RequestContext, TransactionalWriter, Kept<protocol::OffsetCommitRequest>,
                                     Answer<protocol::OffsetCommitResponse>) = 0;
  virtual void delete_offsets(RequestContext, Kept<protocol::OffsetDeleteRequest>,
                              Answer<protocol::OffsetDeleteResponse>) = 0;

  // For several groups, which may be on several lanes: each has its own error in the response.
  // `groups` is filled in, whatever the version; topics have names.
  virtual void fetch(RequestContext, Kept<protocol::OffsetFetchRequest>,
                     Answer<protocol::OffsetFetchResponse>) = 0;
  virtual void describe(RequestContext, Kept<protocol::DescribeGroupsRequest>,
                        Answer<protocol::DescribeGroupsResponse>) = 0;
  virtual void describe_consumers(RequestContext, Kept<protocol::ConsumerGroupDescribeRequest>,
                                  Answer<protocol::ConsumerGroupDescribeResponse>) = 0;
  virtual void remove(RequestContext, Kept<protocol::DeleteGroupsRequest>,
                      Answer<protocol::DeleteGroupsResponse>) = 0;
  // All groups of this broker that pass the request's filters.
  virtual void list(RequestContext, Kept<protocol::ListGroupsRequest>,
                    Answer<protocol::ListGroupsResponse>) = 0;
};

}  // namespace moldau::ports
