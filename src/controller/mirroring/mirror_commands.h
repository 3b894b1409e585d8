// AlterMirror: an operator's commands. Each may be repeated.
#pragma once
#include "controller/state/controller_view.h"
#include "protocol/messages/alter_mirror.h"

namespace moldau::mirror {

Result<Plan<protocol::AlterMirrorResponse>> plan_command(const ControllerView& view,
                                                         const protocol::AlterMirrorRequest& request);

// For lowering moldau.mirror.version: adds the records that remove the marks of stopped topics.
Status plan_disabling(const ControllerView& view, RecordBuffer& records);

}  // namespace moldau::mirror
