// ReportMirror: what brokers have learnt about a mirror's source and partitions.
//
// Invariants
//   LateReportsAreHarmless  a report counts only for the ids, the state and the leader epoch that it was made for
//   NeverAdopts             one batch creates a topic and its mark; an existing topic never gets one
// Brokers repeat a report until their metadata shows it, so a plan may leave some of it out.
#pragma once
#include "controller/state/controller_view.h"
#include "protocol/messages/report_mirror.h"

namespace moldau::mirror {

Result<Plan<protocol::ReportMirrorResponse>> plan_report(const ControllerView& view,
                                                         const protocol::ReportMirrorRequest& request,
                                                         RandomStream& random, WallMs now_ms);

}  // namespace moldau::mirror
