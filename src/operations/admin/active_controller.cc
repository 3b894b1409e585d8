#include "operations/admin/active_controller.h"

#include <algorithm>

#include "config/value.h"
#include "operations/admin/configs.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_quorum.h"

namespace moldau::client {
namespace {

constexpr uint16_t kDefaultAdminPort = 9404;

Result<ActiveController> describe_quorum_leader(Cluster& cluster) {
  protocol::DescribeQuorumRequest request;
  request.topics.push_back({"__cluster_metadata", {{0}}});
  TRY_ASSIGN(const auto reply, cluster.ask(request));
  if (reply->error_code != 0) return std::unexpected(answer_error("the quorum", reply->error_code));
  if (reply->topics.empty() || reply->topics[0].partitions.empty())
    return fail(ErrorCode::kUnknownServerError, "the DescribeQuorum response is empty");
  const auto& quorum = reply->topics[0].partitions[0];
  if (quorum.error_code != 0) return std::unexpected(answer_error("the quorum", quorum.error_code));
  ActiveController leader{quorum.leader_id, quorum.leader_epoch, -1, quorum.high_watermark};
  for (const auto& voter : quorum.current_voters)
    if (voter.replica_id == leader.id) leader.log_end_offset = voter.log_end_offset;
  for (const auto& node : reply->nodes)
    if (node.node_id == leader.id && !node.listeners.empty()) leader.controller_host = node.listeners[0].host;
  return leader;
}

std::string admin_setting_of(Cluster& cluster, int32_t broker) {
  const std::string name = std::to_string(broker);
  protocol::DescribeConfigsRequest request;
  request.resources.push_back({static_cast<int8_t>(ConfigKind::kBroker), name,
                               std::vector<std::string_view>{"moldau.admin.listener"}});
  const auto reply = cluster.ask_broker(BrokerId(broker), request, cluster.short_timeout());
  if (!reply || (*reply)->results.empty()) return {};
  const auto& configs = (*reply)->results[0].configs;
  return configs.empty() ? std::string() : std::string(configs[0].value.value_or(""));
}

// Whether the host of a listener is an address that means the same on other machines.
bool is_routable(std::string_view host) {
  return !host.empty() && host != "0.0.0.0" && host != "::" && host != "::1" && host != "localhost" &&
         !host.starts_with("127.");
}

}  // namespace

Result<ActiveController> find_active_controller(Cluster& cluster) {
  for (Retry retry(cluster);;) {
    auto leader = describe_quorum_leader(cluster);
    if (leader) return leader;
    // The broker was lost after an earlier response; the next attempt chooses another one.
    const bool lost = leader.error().code == ErrorCode::kBrokerNotAvailable && !cluster.brokers().empty();
    if (!retry.again(lost ? ErrorCode::kNetworkException : leader.error().code, "an active controller"))
      return leader;
  }
}

AdminPort find_admin_port(Cluster& cluster, const ActiveController& controller) {
  AdminPort admin;
  std::vector<std::string> hosts;
  if (const auto broker = cluster.brokers().find(BrokerId(controller.id));
      broker != cluster.brokers().end()) {
    hosts.push_back(broker->second.address.host);
    admin.setting = admin_setting_of(cluster, controller.id);
  }
  hosts.push_back(controller.controller_host);
  if (admin.setting == "none") return admin;
  uint16_t port = kDefaultAdminPort;
  if (const size_t colon = admin.setting.rfind(':'); colon != std::string::npos) {
    port = static_cast<uint16_t>(config::parse_integer(admin.setting.substr(colon + 1)).value_or(port));
    std::string host = admin.setting.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    if (is_routable(host)) hosts.insert(hosts.begin(), host);
  }
  for (std::string& host : hosts) {
    io::Endpoint at{std::move(host), port};
    if (!at.host.empty() && std::ranges::find(admin.candidates, at) == admin.candidates.end())
      admin.candidates.push_back(std::move(at));
  }
  return admin;
}

}  // namespace moldau::client
