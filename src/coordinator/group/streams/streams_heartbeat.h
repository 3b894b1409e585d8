// The plan for the heartbeat of a member that joins or stays in a streams group.
#pragma once
#include "coordinator/group/streams/streams_cluster.h"
#include "coordinator/group/streams/streams_draft.h"
#include "coordinator/group/streams/streams_responses.h"

namespace moldau::streams {

struct HeartbeatOutcome : Outcome<HeartbeatResponse> {
  protocol::CreateTopicsRequest missing_topics;  // to be created with the sender's permissions
};

// The request has passed check_heartbeat(). The records are in the draft, not in the result.
Result<HeartbeatOutcome> plan_heartbeat(StreamsDraft& draft, StreamsCluster& cluster,
                                        const HeartbeatRequest& request, const GroupClient& client,
                                        Moment now);

// Remembers the first request to shut the application down.
void note_shutdown(const StreamsGroup& group, const HeartbeatRequest& request);

}  // namespace moldau::streams
