// Finds the topics of a fetch session's positions, and checks that the client may read them.
#pragma once
#include "api/access.h"
#include "api/data/fetch_session.h"

namespace moldau::api {

// Call it for every request, since the topics, the ACLs and the sender may have changed. Afterwards each position is subscribed or has
// a refusal. Subscribed positions are visited only if one of their topics is gone or denied.
void subscribe_positions(FetchSession& session, const ClusterImage& image, const Access& access,
                         bool is_follower);

}  // namespace moldau::api
