#include "api/audit/changes.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "api/dispatcher.h"

namespace moldau::api {
namespace {

bool only_reads(std::string_view name) {
  return name != "DescribeCluster" &&
         (name.contains("Describe") || name.starts_with("List") || name.ends_with("Fetch"));
}

bool has_array(const protocol::MessageInfo& message, std::string_view name) {
  return name.empty() || std::ranges::any_of(message.root->all(), [&](const protocol::FieldInfo& field) {
           return field.name == name && field.is(protocol::FieldInfo::kArray);
         });
}

TEST(AuditedChanges, EveryRouteIsAuditedOrIsTheWorkOfApplicationsAndNodes) {
  const std::set<std::string_view> routine{"Produce",
                                           "Metadata",
                                           "FindCoordinator",
                                           "JoinGroup",
                                           "SyncGroup",
                                           "SaslHandshake",
                                           "SaslAuthenticate",
                                           "ApiVersions",
                                           "InitProducerId",
                                           "OffsetForLeaderEpoch",
                                           "AddPartitionsToTxn",
                                           "AddOffsetsToTxn",
                                           "EndTxn",
                                           "TxnOffsetCommit",
                                           "GetTelemetrySubscriptions",
                                           "PushTelemetry",
                                           "ShareAcknowledge",
                                           "CallRegistry",  // the registry audits its changes itself
                                           "HoldCommits",
                                           "CopyBatches",  // the mirror of a restore is audited
                                           "StreamsGroupTopologyDescriptionUpdate"};
  for (const auto kind : {protocol::ListenerKind::kBroker, protocol::ListenerKind::kController})
    for (const Route& route : routes(kind)) {
      const protocol::ApiInfo& api = protocol::api_info(route.key);
      const std::string_view name = api.name;
      const ChangeRule* rule = change_rule(route.key);
      const bool is_exempt = only_reads(name) || name.ends_with("Heartbeat") || routine.contains(name) ||
                             route.access == AccessRule::cluster(AclOperation::kClusterAction);
      EXPECT_EQ(rule == nullptr, is_exempt) << name;
      if (!rule) continue;
      for (const std::string_view list : rule->items) EXPECT_TRUE(has_array(*api.request, list)) << name;
      EXPECT_TRUE(has_array(*api.response, rule->results)) << name;
    }
}

}  // namespace
}  // namespace moldau::api
