#include "operations/operate/survey.h"

#include <fmt/format.h>

#include "config/value.h"
#include "metadata/topic_names.h"
#include "operations/admin/assignments.h"
#include "operations/admin/configs.h"
#include "protocol/messages/describe_acls.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/describe_configs.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/describe_quorum.h"
#include "protocol/messages/describe_topic_partitions.h"

namespace moldau::client {
namespace {

// Followers of an idle metadata log fetch every 500 ms.
constexpr Duration kMinFetchWindow = std::chrono::seconds(1);
constexpr std::string_view kMinIsrKey = "min.insync.replicas", kQuorumAcksKey = "quorum.required.acks";

Duration step_limit(const Cluster& cluster) {
  return cluster.timeout() / 4;
}

using QuorumViews = std::map<int32_t, health::QuorumView>;

// The views of those brokers that return one in time. Error: there is none, and a broker denied the request.
Result<QuorumViews> describe_quorum(Cluster& cluster, const std::vector<int32_t>& brokers) {
  using Ask = Cluster::Ask<protocol::DescribeQuorumRequest>;
  protocol::DescribeQuorumRequest request;
  request.topics.push_back({kClusterMetadataTopic, {{0}}});
  std::vector<Ask> asks;
  asks.reserve(brokers.size());
  for (const int32_t id : brokers) asks.push_back({BrokerId(id), request});
  const auto replies = cluster.ask_each(std::span<const Ask>(asks), {1, 2}, step_limit(cluster));
  QuorumViews views;
  for (size_t i = 0; i < replies.size(); ++i)
    if (auto view = replies[i] ? health::read_quorum(replies[i]->message) : std::nullopt)
      views.emplace(brokers[i], std::move(*view));
  constexpr auto kDenied = static_cast<int16_t>(ErrorCode::kClusterAuthorizationFailed);
  const auto is_denied = [](const auto& reply) { return reply && reply->message.error_code == kDenied; };
  if (views.empty() && std::ranges::any_of(replies, is_denied))
    return std::unexpected(
        answer_error("the quorum", kDenied, "not authorized; this command needs Describe on the cluster"));
  return views;
}

Result<health::QuorumView> confirm_quorum(Cluster& cluster, int32_t broker, health::QuorumView first) {
  const int32_t leader = first.leader;
  health::QuorumConfirmation confirmation(std::move(first), cluster.wire().now(),
                                          std::max(step_limit(cluster), kMinFetchWindow));
  for (const Instant report_from = cluster.wire().now() + kNoticeableWait;;) {
    if (cluster.wire().now() >= report_from)
      cluster.report_wait(fmt::format("all nodes to fetch from controller {}", leader));
    cluster.wire().pause(health::QuorumConfirmation::kPollInterval);
    TRY_ASSIGN(const QuorumViews views, describe_quorum(cluster, {broker}));
    if (views.empty())
      return health::no_controller(fmt::format("controller {} has stopped responding", leader));
    if (auto result = confirmation.add(views.begin()->second, cluster.wire().now()))
      return *std::move(result);
  }
}

// Reads the metadata of one broker into a ClusterState.
class StateReader {
 public:
  StateReader(Cluster& cluster, int32_t broker, const QuorumSurvey& quorum)
      : cluster_(cluster), broker_(broker), quorum_(quorum) {}

  Result<health::ClusterState> read() {
    state_.quorum = quorum_.view;
    TRY(read_brokers());
    TRY(read_partitions());
    if (has_authorizer()) TRY(refuse_hidden_topics());
    TRY(read_min_isr());
    read_eligible_replicas();
    return std::move(state_);
  }

 private:
  auto partitions_of(std::string_view topic) {
    return std::ranges::equal_range(state_.partitions, topic, {}, [](const health::SurveyedPartition& p) {
      return std::string_view(p.topic);
    });
  }

  Status read_brokers() {
    protocol::DescribeClusterRequest request;
    request.include_fenced_brokers = true;
    TRY_ASSIGN(const auto reply, cluster_.ask_broker(broker_, request));
    if (reply->error_code != 0)
      return std::unexpected(answer_error("the cluster", reply->error_code, reply->error_message));
    for (const auto& listed : reply->brokers) {
      health::SurveyedBroker& broker = state_.brokers[listed.broker_id];
      if (listed.rack) broker.rack = std::string(*listed.rack);
      if (listed.is_fenced)
        broker.condition = health::BrokerCondition::kFenced;
      else if (!quorum_.responding.contains(listed.broker_id))
        broker.condition = health::BrokerCondition::kUnresponsive;
      else if (!quorum_.view.is_caught_up(listed.broker_id))
        broker.condition = health::BrokerCondition::kLagging;
    }
    return {};
  }

  Status read_partitions() {
    TRY_ASSIGN(const Assignments view, read_assignments(cluster_, broker_));
    for (const TopicInfo& topic : view.topics)
      for (const PartitionInfo& p : topic.partitions) {
        state_.partitions.push_back({topic.name, p.index, p.leader.value, p.replicas, p.isr});
        state_.partitions.back().offline = p.offline;
      }
    for (const Reassignment& running : view.running) {
      const auto p = std::ranges::lower_bound(partitions_of(running.topic), running.partition, {},
                                              &health::SurveyedPartition::index);
      p->adding = running.adding;
      p->removing = running.removing;
    }
    return {};
  }

  bool has_authorizer() {
    constexpr int8_t kAny = 1;
    // Only the error code matters, so the filter matches no ACL. Older brokers lack this API.
    const auto reply =
        cluster_.ask_broker(broker_, protocol::DescribeAclsRequest{kAny, "", kAny, "", "", kAny, kAny});
    return reply && reply->message.error_code != static_cast<int16_t>(ErrorCode::kSecurityDisabled);
  }

  // The topics that a responding broker stores, and that Metadata did not list.
  std::set<std::string> unlisted_topics() {
    using Request = protocol::DescribeLogDirsRequest;
    std::vector<Cluster::Ask<Request>> asks;
    asks.reserve(quorum_.responding.size());
    for (const int32_t id : quorum_.responding) asks.push_back({BrokerId(id), {.topics = std::nullopt}});
    std::set<std::string> names;
    for (const auto& reply :
         cluster_.ask_each(std::span(std::as_const(asks)), Request::kVersions, step_limit(cluster_))) {
      if (!reply) continue;
      for (const auto& dir : reply->message.results)
        for (const auto& topic : dir.topics)
          if (!topic.partitions.empty() && topic.name != kClusterMetadataTopic &&
              partitions_of(topic.name).empty())
            names.emplace(topic.name);
    }
    return names;
  }

  // Metadata leaves out the topics that the user may not describe, and DescribeLogDirs does not. An unlisted topic may
  // also have just been created or deleted, so only a denial of a request for it by name counts.
  Status refuse_hidden_topics() {
    const std::set<std::string> names = unlisted_topics();
    if (names.empty()) return {};
    protocol::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics.emplace();
    for (const std::string& name : names) request.topics->emplace_back().name = name;
    TRY_ASSIGN(const auto reply, cluster_.ask_broker(broker_, request));
    const auto hidden = std::ranges::count_if(reply->topics, [](const auto& topic) {
      return topic.error_code == static_cast<int16_t>(ErrorCode::kTopicAuthorizationFailed);
    });
    if (hidden == 0) return {};
    return fail(
        ErrorCode::kTopicAuthorizationFailed,
        fmt::format("not authorized to describe {} of the cluster's topics; this command needs Describe "
                    "and DescribeConfigs on all topics",
                    hidden));
  }

  Status read_min_isr() {
    protocol::DescribeConfigsRequest request;
    for (const health::SurveyedPartition& p : state_.partitions)
      if (request.resources.empty() || request.resources.back().resource_name != p.topic)
        request.resources.push_back(
            {static_cast<int8_t>(ConfigKind::kTopic), p.topic, std::vector{kMinIsrKey, kQuorumAcksKey}});
    if (request.resources.empty()) return {};
    TRY_ASSIGN(const auto reply, cluster_.ask_broker(broker_, request));
    for (const auto& result : reply->results) {
      const auto error = static_cast<ErrorCode>(result.error_code);
      if (error != ErrorCode::kNone && error != ErrorCode::kUnknownTopicOrPartition)  // deleted meanwhile
        return std::unexpected(answer_error(result.resource_name, result.error_code, result.error_message));
      for (const auto& entry : result.configs) {
        const auto value = config::parse_integer(entry.value.value_or(""));
        if (!value) continue;
        for (health::SurveyedPartition& p : partitions_of(result.resource_name)) {
          if (entry.name == kMinIsrKey) p.min_insync_replicas = *value;
          if (entry.name == kQuorumAcksKey) p.quorum_required_acks = *value;
        }
      }
    }
    return {};
  }

  // Without a response, the stricter min ISR stands.
  void read_eligible_replicas() {
    bool responds = true;
    for (health::SurveyedPartition& p : state_.partitions) {
      p.has_eligible =
          !p.adding.empty() && std::ssize(p.isr) < std::max(p.min_insync_replicas, p.quorum_required_acks);
      if (!p.has_eligible || !responds) continue;
      protocol::DescribeTopicPartitionsRequest request;
      request.topics.emplace_back().name = p.topic;
      request.response_partition_limit = 1;
      request.cursor = {p.topic, p.index};
      const auto reply = cluster_.ask_broker(broker_, request);
      responds = reply.has_value();
      if (!responds) continue;
      for (const auto& topic : (*reply)->topics)
        for (const auto& found : topic.partitions)
          p.has_eligible = found.eligible_leader_replicas && !found.eligible_leader_replicas->empty();
    }
  }

  Cluster& cluster_;
  const BrokerId broker_;
  const QuorumSurvey& quorum_;
  health::ClusterState state_;
};

}  // namespace

Result<QuorumSurvey> survey_quorum(Cluster& cluster) {
  TRY_ASSIGN(const auto listed, cluster.metadata({}));  // only for addresses: it may be stale
  std::vector<int32_t> brokers;
  for (const auto& broker : listed->brokers) brokers.push_back(broker.node_id);
  TRY_ASSIGN(const QuorumViews views, describe_quorum(cluster, brokers));
  if (views.empty()) return health::no_controller("no broker gets a response from one");
  // Of the brokers that know the newest leader, that leader itself is the least likely to be in trouble.
  const auto best = std::ranges::max_element(views, {}, [](const auto& entry) {
    return std::pair(entry.second.epoch, entry.first == entry.second.leader);
  });
  QuorumSurvey survey;
  TRY_ASSIGN(survey.view, confirm_quorum(cluster, best->first, best->second));
  for (const auto& [id, view] : views) survey.responding.insert(id);
  return survey;
}

Result<health::ClusterState> survey_cluster(Cluster& cluster) {
  TRY_ASSIGN(const QuorumSurvey quorum, survey_quorum(cluster));
  std::optional<int32_t> source;
  for (const int32_t id : quorum.responding)
    if (quorum.view.is_caught_up(id) && (!source || id == quorum.view.leader)) source = id;
  if (!source)
    return fail(
        ErrorCode::kBrokerNotAvailable,
        fmt::format("no responding broker has the current metadata of controller {}", quorum.view.leader));
  return StateReader(cluster, *source, quorum).read();
}

}  // namespace moldau::client
