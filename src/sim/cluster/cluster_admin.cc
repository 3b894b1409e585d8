#include "sim/cluster/cluster_admin.h"

#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>

#include "base/error_code.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/update_features.h"

namespace moldau::sim {

void ClusterAdmin::begin_to_disturb(std::function<int64_t(int32_t)> readable_from) {
  readable_from_ = std::move(readable_from);
  disturbing_ = plan_.administration || plan_.unclean_elections;
}

void ClusterAdmin::next() {
  if (plan_.quorum_acks && !has_quorum_feature_) return enable_quorum_feature();
  if (plan_.byte_rate_quota > 0 && !has_quotas_) return set_quotas();
  if (plan_.heal_delay_ms > 0 && !has_healing_) return enable_healing();
  if (!has_topics()) return create(topic(next_topic_), plan_.partitions);
  if (is_cleanup_paused_) return end_cleanup_pause();
  if (one_more_ > 0) return create("scratch" + std::to_string(scratch_), one_more_);
  if (waiting_)
    if (const std::vector<PartitionName> partitions = waiting_(); !partitions.empty())
      return elect(true, partitions);
  if (disturbing_ && world_.prng.chance(40)) return disturb();
  idle();
}

void ClusterAdmin::idle() {
  busy_ = false;
  after(moment(600), static_cast<void (ClusterClient::*)()>(&ClusterAdmin::next));
}

void ClusterAdmin::enable_quorum_feature() {
  busy_ = true;
  protocol::UpdateFeaturesRequest request;
  request.feature_updates.push_back({.feature = "quorum.acks.version", .max_version_level = 1});
  call(request, 2, [this](const Reply<protocol::UpdateFeaturesResponse>& reply) {
    has_quorum_feature_ = reply.message.error_code == 0;
    idle();
  });
}

// For the default user, which also matches the nodes. Handlers take no virtual time, so the request quota is never exceeded.
void ClusterAdmin::set_quotas() {
  busy_ = true;
  const auto rate = static_cast<double>(plan_.byte_rate_quota);
  protocol::AlterClientQuotasRequest request;
  request.entries.push_back({.entity = {{"user", std::nullopt}},
                             .ops = {{"producer_byte_rate", rate},
                                     {"consumer_byte_rate", std::floor(1.5 * rate)},
                                     {"request_percentage", 10}}});
  call(request, 1, [this](const Reply<protocol::AlterClientQuotasResponse>& reply) {
    has_quotas_ = reply.message.entries.at(0).error_code == 0;
    idle();
  });
}

void ClusterAdmin::enable_healing() {
  busy_ = true;
  const std::string delay = std::to_string(plan_.heal_delay_ms);
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = 4;  // all brokers
  resource.configs = {{.name = "auto.heal.enable", .value = "true"},
                      {.name = "auto.heal.delay.ms", .value = delay},
                      {.name = "auto.heal.max.down.brokers", .value = world_.prng.chance(50) ? "1" : "2"},
                      {.name = "auto.heal.max.moves", .value = world_.prng.chance(50) ? "1" : "10"}};
  if (plan_.heal_delay_ms % 3 == 0) {
    resource.configs.push_back({.name = "auto.heal.balance.enable", .value = "true"});
    resource.configs.push_back({.name = "auto.heal.balance.min.bytes", .value = "1"});
  }
  call(request, 1, [this](const Reply<protocol::IncrementalAlterConfigsResponse>& reply) {
    has_healing_ = reply.message.responses.at(0).error_code == 0;
    idle();
  });
}

void ClusterAdmin::end_cleanup_pause() {
  busy_ = true;
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = 4;  // all brokers
  resource.configs = {{.name = "log.cleanup.paused", .value = "false"}};
  call(request, 1, [this](const Reply<protocol::IncrementalAlterConfigsResponse>& reply) {
    is_cleanup_paused_ = reply.message.responses.at(0).error_code != 0;
    idle();
  });
}

void ClusterAdmin::create(const std::string& name, int partitions) {
  busy_ = true;
  protocol::CreateTopicsRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  auto& wish = request.topics.emplace_back();
  wish.name = name;
  wish.num_partitions = partitions;
  wish.replication_factor = static_cast<int16_t>(has_topics() ? 3 : plan_.replicas);
  for (const auto& [key, value] : plan_.topic_configs) wish.configs.push_back({key, value});
  const std::string k = std::to_string(plan_.k);
  if (plan_.quorum_acks && name == topic(0)) wish.configs.push_back({"quorum.required.acks", k});
  call(request, 7, [this](const Reply<protocol::CreateTopicsResponse>& reply) {
    const auto error = static_cast<ErrorCode>(reply.message.topics.at(0).error_code);
    if (error != ErrorCode::kNone && error != ErrorCode::kTopicAlreadyExists) {
      world_.rare.met("create: " + std::string(error_name(error)));
      busy_ = false;
      if (error == ErrorCode::kRequestTimedOut) return lose();  // Metadata names any broker as the controller
      return after(moment(300), static_cast<void (ClusterClient::*)()>(&ClusterAdmin::next));
    }
    ++created_;
    if (!has_topics())
      ++next_topic_;
    else
      ++scratch_, one_more_ = 0;
    next();
  });
}

void ClusterAdmin::disturb() {
  busy_ = true;
  switch (world_.prng.below(plan_.quorum_acks ? 6 : 5)) {
    case 0: return create("scratch" + std::to_string(scratch_), 1 + static_cast<int>(world_.prng.below(2)));
    case 1: return remove_scratch();
    case 2: return reassign();
    case 3: return elect(plan_.unclean_elections);
    case 4: return plan_.peril == DiskPeril::kAnyLoss ? elect(plan_.unclean_elections) : delete_records();
    default: return change_quorum();
  }
}

// Switches quorum acknowledgements on or off, or changes k, for any topic.
void ClusterAdmin::change_quorum() {
  const std::string name = topic(static_cast<int>(world_.prng.below(static_cast<uint64_t>(plan_.topics))));
  protocol::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = 2;  // a topic
  resource.resource_name = name;
  std::string k = world_.prng.chance(60) ? std::to_string(plan_.k) : "-1";
  if (k == "3" && world_.prng.chance(40)) k = "2";
  resource.configs.push_back({.name = "quorum.required.acks", .value = k});
  call(request, 1, [this](const Reply<protocol::IncrementalAlterConfigsResponse>& reply) {
    if (reply.message.responses.at(0).error_code == 0) world_.rare.met("quorum.required.acks was set");
    idle();
  });
}

void ClusterAdmin::remove_scratch() {
  if (scratch_removed_ >= scratch_) return idle();
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  const std::string name = "scratch" + std::to_string(scratch_removed_);
  request.topics.emplace_back().name = name;
  call(request, 6, [this](const Reply<protocol::DeleteTopicsResponse>& reply) {
    const auto error = static_cast<ErrorCode>(reply.message.responses.at(0).error_code);
    if (error == ErrorCode::kNone || error == ErrorCode::kUnknownTopicOrPartition) {
      ++scratch_removed_;
      world_.rare.met("a topic was deleted");
    }
    idle();
  });
}

// To all in another order, or to fewer and later back to all.
void ClusterAdmin::reassign() {
  const std::string name = topic(static_cast<int>(world_.prng.below(static_cast<uint64_t>(plan_.topics))));
  protocol::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  auto& wish = request.topics.emplace_back();
  wish.name = name;
  auto& partition = wish.partitions.emplace_back();
  partition.partition_index =
      static_cast<int32_t>(world_.prng.below(static_cast<uint64_t>(plan_.partitions)));
  std::vector<int32_t> replicas(static_cast<size_t>(plan_.brokers));
  std::iota(replicas.begin(), replicas.end(), plan_.first_broker());
  for (size_t i = replicas.size(); i > 1; --i) std::swap(replicas[i - 1], replicas[world_.prng.below(i)]);
  if (world_.prng.chance(40)) replicas.pop_back();
  if (replicas.size() > 3 && world_.prng.chance(30)) replicas.resize(3);
  if (world_.prng.chance(90)) partition.replicas = replicas;  // else: what is under way is cancelled
  call(request, 1, [this](const Reply<protocol::AlterPartitionReassignmentsResponse>&) { idle(); });
}

void ClusterAdmin::elect(bool unclean, const std::vector<PartitionName>& partitions) {
  busy_ = true;
  protocol::ElectLeadersRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  if (unclean) request.election_type = 1;
  request.topic_partitions.reset();
  if (!partitions.empty()) request.topic_partitions.emplace();
  for (const PartitionName& name : partitions) {
    auto& topics = *request.topic_partitions;
    if (topics.empty() || topics.back().topic != name.topic) topics.emplace_back().topic = name.topic;
    topics.back().partitions.push_back(name.index);
  }
  call(request, 2, [this](const Reply<protocol::ElectLeadersResponse>&) { idle(); });
}

void ClusterAdmin::delete_records() {
  const auto t = static_cast<int>(world_.prng.below(static_cast<uint64_t>(plan_.topics)));
  const auto p = static_cast<int>(world_.prng.below(static_cast<uint64_t>(plan_.partitions)));
  const int64_t to = readable_from_(t * plan_.partitions + p);
  if (to <= 0) return idle();
  const std::string name = topic(t);
  protocol::DeleteRecordsRequest request;
  request.timeout_ms = kRequestTimeoutMs;
  auto& wish = request.topics.emplace_back();
  wish.name = name;
  wish.partitions.push_back({p, static_cast<int64_t>(world_.prng.below(static_cast<uint64_t>(to) + 1))});
  world_.will_delete(name, p, wish.partitions[0].offset);
  // Any broker but the leader says so; that costs nothing.
  call(request, 2, [this](const Reply<protocol::DeleteRecordsResponse>& reply) {
    if (reply.message.topics.at(0).partitions.at(0).error_code == 0) world_.rare.met("records were deleted");
    idle();
  });
}

}  // namespace moldau::sim
