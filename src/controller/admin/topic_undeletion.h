// What happens to the note of a deleted topic: the topic comes back, the note gets markers, or it ends
// (docs/internals/undelete.md). Pure.
#pragma once
#include "controller/state/controller_view.h"
#include "metadata/topic_access.h"
#include "protocol/messages/alter_deleted_topic.h"
#include "protocol/messages/note_markers.h"

namespace moldau {

// A request may be repeated.
Result<Plan<protocol::AlterDeletedTopicResponse>> plan_deleted_topic(
    const ControllerView& view, const protocol::AlterDeletedTopicRequest& request, const TopicAccess& access,
    WallMs now_ms);
Result<Plan<protocol::NoteMarkersResponse>> plan_noted_markers(const ClusterImage& image,
                                                               const protocol::NoteMarkersRequest& request);
OwnPlan plan_note_expiry(const ClusterImage& image, WallMs now_ms);

}  // namespace moldau
