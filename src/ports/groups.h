// GroupsPort: the group coordinator of this broker, for request handlers.
//
// Every call may be made on any lane; the answer comes once, on the caller's lane, when what it says is committed. An error
// is one for the whole request: NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, COORDINATOR_NOT_AVAILABLE, or why the records
// could not be stored. JoinGroup and SyncGroup may be answered minutes later.
#pragma once
#include <map>
#include <optional>

#include "base/transaction.h"
#include "metadata/cluster_image.h"
#include "ports/kept_any.h"
#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/consumer_group_heartbeat.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/describe_groups.h"
#include "protocol/messages/heartbeat.h"
#include "protocol/messages/join_group.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/list_groups.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/offset_fetch.h"
#include "protocol/messages/streams_group_describe.h"
#include "protocol/messages/streams_group_heartbeat.h"
#include "protocol/messages/streams_group_topology_description_update.h"
#include "protocol/messages/sync_group.h"

namespace moldau::ports {

// What the handlers ensure, whatever the version:
//   LeaveGroup      `members` is filled in.
//   OffsetFetch     `groups` is filled in, and topics have names.
//   OffsetCommit    Topics are known to exist, and have names and ids.
//   ConsumerGroup*  group.version allows them. They fail with UNSUPPORTED_VERSION if the broker's configuration does not.
//   StreamsGroup*   streams.version allows them, and the topics of a topology have legal names.
// If a request names several groups, each has its own error in the response.
struct GroupCommand {
  RequestContext context;
  KeptAny request;
  Answer<protocol::AnyMessage> answer;
  // Makes an OffsetCommit a TxnOffsetCommit. The context has the OffsetCommit version with the same error codes.
  std::optional<TransactionalWriter> writer;
  // For a StreamsGroupHeartbeat. Before a successful response, it receives the internal topics that the caller should create.
  std::shared_ptr<Kept<protocol::CreateTopicsRequest>> missing_topics = nullptr;
  // Makes an OffsetCommit a mirror's copy of the source's offsets. It has the high watermark of each partition in the request.
  std::shared_ptr<const std::map<TopicPartition, Offset>> copied_ends = nullptr;
};

class GroupsPort {
 public:
  virtual ~GroupsPort() = default;

  // The partition of __consumer_offsets that holds the group. Call it on `lane`, with the topic from that lane's image; the
  // topic has at least one partition.
  virtual PartitionId partition_for(const io::Lane& lane, const TopicImage& offsets_topic,
                                    std::string_view group) const = 0;

  virtual void execute(GroupCommand command) = 0;

  // execute() for a caller that knows the request's type.
  template <protocol::Message Request>
  void submit(RequestContext context, Kept<Request> request, Answer<typename Request::Response> answer,
              std::optional<TransactionalWriter> writer = std::nullopt) {
    execute(
        {std::move(context), to_any(std::move(request)), accept_any(std::move(answer)), std::move(writer)});
  }
};

}  // namespace moldau::ports
