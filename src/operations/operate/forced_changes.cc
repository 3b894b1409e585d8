#include "operations/operate/forced_changes.h"

#include "protocol/messages/consumer_group_heartbeat.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "protocol/messages/streams_group_heartbeat.h"

namespace moldau::client {

Status remove_member(Cluster& cluster, const GroupInfo& group, const std::string& member) {
  constexpr int32_t kLeaves = -1;
  const auto send = [&](const auto& request) -> Status {
    const auto error_of = [](const auto& response) { return ErrorCode{response.error_code}; };
    TRY_ASSIGN(const auto reply, ask_coordinator(cluster, group.name, request, error_of));
    if (reply->error_code == 0) return {};
    return std::unexpected(answer_error("member " + member, reply->error_code));
  };
  const auto leave_by = [&](auto heartbeat) {
    heartbeat.group_id = group.name;
    heartbeat.member_id = member;
    heartbeat.member_epoch = kLeaves;
    return send(heartbeat);
  };
  if (group.type == "consumer") return leave_by(protocol::ConsumerGroupHeartbeatRequest());
  if (group.type == "share") return leave_by(protocol::ShareGroupHeartbeatRequest());
  if (group.type == "streams") return leave_by(protocol::StreamsGroupHeartbeatRequest());
  return send(protocol::LeaveGroupRequest{.group_id = group.name, .members = {{.member_id = member}}});
}

Status ask_for_preferred_leader(Cluster& cluster, const std::string& topic, int32_t partition) {
  protocol::ElectLeadersRequest election{.timeout_ms = cluster.timeout_ms()};
  election.topic_partitions.emplace().push_back({topic, {partition}});
  TRY(cluster.ask(election));
  return {};
}

}  // namespace moldau::client
