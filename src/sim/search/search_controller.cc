#include "sim/search/search_controller.h"

#include <fmt/format.h>

#include "base/assert.h"
#include "controller/broker_planner.h"
#include "controller/election_planner.h"
#include "controller/isr_planner.h"
#include "metadata/quorum_acks.h"
#include "metadata/replay/image_replay.h"
#include "protocol/metadata/config_record.h"
#include "protocol/metadata/feature_level_record.h"
#include "protocol/metadata/register_broker_record.h"
#include "protocol/metadata/topic_record.h"

namespace moldau::sim {
namespace {

const TopicPartition kPartition{Uuid{7, 7}, PartitionId(0)};

Uuid directory_of(int32_t broker) {
  return Uuid{9, static_cast<uint64_t>(1000 + broker)};
}

protocol::BrokerHeartbeatRequest heartbeat_of(const ClusterImage& image, BrokerId broker) {
  return {.broker_id = broker.value,
          .broker_epoch = image.broker(broker)->epoch.value,
          .current_metadata_offset = INT32_MAX};
}

protocol::BrokerHeartbeatRequest report_of(const ClusterImage& image, BrokerId broker, LeaderEpoch epoch,
                                           const SearchLog& reported) {
  const std::string& log = reported.records;
  protocol::BrokerHeartbeatRequest heartbeat = heartbeat_of(image, broker);
  heartbeat.log_ends = {{kPartition.topic_id, 0, epoch.value, std::ssize(log)}};
  heartbeat.log_ends[0].committed = static_cast<int64_t>(reported.high_watermark);
  heartbeat.log_ends[0].uncommitted = static_cast<int64_t>(reported.uncommitted);
  for (size_t i = 0; i < log.size(); ++i)
    if (i == 0 || log[i] != log[i - 1])
      heartbeat.log_ends[0].epochs.push_back({log[i] - '0', static_cast<int64_t>(i)});
  return heartbeat;
}

}  // namespace

std::string key_of(const IsrChange& change) {
  std::string key{static_cast<char>(change.leader_epoch.value),
                  static_cast<char>(change.partition_epoch.value),
                  static_cast<char>(change.slack.value_or(-1)), static_cast<char>(change.isr.size())};
  for (const IsrMember& member : change.isr)
    key += {static_cast<char>(member.id.value), static_cast<char>(member.epoch.value)};
  return key;
}

SearchController::SearchController(int replicas, int k, int8_t slack) : replicas_(replicas) {
  options_.cluster_id = "c";
  RecordBuffer records;
  records.add(protocol::FeatureLevelRecord{kMetadataVersionFeature, kLatestKafkaMetadataVersion}, 0);
  for (const std::string_view feature : {kEligibleLeaderReplicasFeature, kQuorumAcksFeature})
    records.add(protocol::FeatureLevelRecord{feature, 1}, 0);
  protocol::PartitionRecord partition{.topic_id = kPartition.topic_id};
  for (int32_t id = 1; id <= replicas; ++id) {
    records.add(protocol::RegisterBrokerRecord{.broker_id = id,
                                               .features = {{kMoldauFeature, 0, kThisReleaseLevel}},
                                               .fenced = false,
                                               .log_dirs = {directory_of(id)}},
                3);
    partition.replicas.push_back(id);
    partition.directories.push_back(directory_of(id));
  }
  partition.partition_id = partition.leader_epoch = partition.partition_epoch = 0;
  partition.isr = partition.replicas;
  partition.leader = 1;
  partition.slack = slack;
  const std::string acks = std::to_string(k > 0 ? k : 2);
  const std::string_view key = k > 0 ? kQuorumRequiredAcks : "min.insync.replicas";
  records.add(protocol::TopicRecord{.name = "t", .topic_id = kPartition.topic_id}, 0);
  records.add(protocol::ConfigRecord{static_cast<int8_t>(ConfigType::kTopic), "t", key, acks}, 0);
  records.add(partition, 2);
  intern({.image = std::make_shared<ClusterImage>()}, records);
}

const PartitionRegistration& SearchController::partition(Id id) const {
  return *states_[id].image->partition(kPartition);
}

BrokerStanding SearchController::standing(Id id, BrokerId broker) const {
  const BrokerRegistration& registration = *states_[id].image->broker(broker);
  return {.epoch = registration.epoch, .fenced = registration.fenced};
}

SearchController::Id SearchController::intern(State state, const RecordBuffer& records) {
  ImageReplay replay(state.image);
  for (size_t i = 0; i < records.size(); ++i) {
    const Status applied = replay.replay(records[i], {next_offset_, LeaderEpoch(1), 0});
    ASSERT(applied, "the controller's records can be replayed");
    ++next_offset_;
  }
  state.image = std::make_shared<ClusterImage>(replay.image());
  const PartitionRegistration& p = *state.image->partition(kPartition);
  state.reports.note(kPartition, p);
  std::string metadata = fmt::format("{} {} {} {} {} {} {}|{}|{}", p.leader.value, p.last_leader.value,
                                     p.leader_epoch.value, p.partition_epoch.value, p.slack,
                                     static_cast<int>(p.recovery_state), fmt::join(p.isr.raw(), ""),
                                     fmt::join(p.elr.raw(), ""), fmt::join(p.last_known_elr.raw(), ""));
  metadata += fmt::format("|{}|{}", fmt::join(p.in_conflict.raw(), ""), fmt::join(p.may_truncate.raw(), ""));
  std::string reports;
  for (int32_t id = 1; id <= replicas_; ++id) {
    const BrokerRegistration& broker = *state.image->broker(BrokerId(id));
    metadata += fmt::format(" {}{}", broker.epoch.value, broker.fenced);
    const LogEndReports::Report* report = state.reports.find(*state.image, kPartition, broker.id);
    if (!report) continue;
    reports += fmt::format(" {}:{}:{}:{}", id, report->log.end.value, report->log.committed.value,
                           report->log.uncommitted);
    for (const auto& [epoch, start] : report->log.epochs)
      reports += fmt::format(",{}@{}", epoch.value, start.value);
  }
  const auto [at, is_new] = by_state_.try_emplace(metadata + reports, static_cast<Id>(states_.size()));
  if (!is_new) return at->second;
  state.metadata = by_metadata_.try_emplace(metadata, at->second).first->second;
  states_.push_back(std::move(state));
  return at->second;
}

// `plan_it(view, reports, answer)` returns the records to write.
template <class PlanIt>
const SearchController::Outcome& SearchController::remembered(Id from, const std::string& input,
                                                              PlanIt&& plan_it) {
  const auto [at, is_new] = outcomes_.try_emplace({from, input});
  if (!is_new) return at->second;
  State state = states_[from];
  ClusterIndex index;
  index.rebuild(*state.image);
  const BrokerSessions sessions(options_.session_timeout);
  const ControllerView view{*state.image, index, sessions, options_, 0, {}, &state.reports};
  const RecordBuffer records = plan_it(view, state.reports, at->second.second);
  at->second.first = intern(std::move(state), records);
  return at->second;
}

SearchController::Id SearchController::fence(Id from, BrokerId broker) {
  const auto plan = [&](const ControllerView& view, auto&&...) { return plan_fencing(view, broker).records; };
  return remembered(from, {'f', static_cast<char>(broker.value)}, plan).first;
}

SearchController::Id SearchController::unfence(Id from, BrokerId broker) {
  const auto plan = [&](const ControllerView& view, auto&&...) {
    return plan_heartbeat(view, heartbeat_of(view.image, broker)).value().records;
  };
  return remembered(from, {'u', static_cast<char>(broker.value)}, plan).first;
}

SearchController::Id SearchController::register_after_crash(Id from, BrokerId broker,
                                                            bool claims_clean_stop) {
  const auto plan = [&](const ControllerView& view, auto&&...) {
    const int64_t epoch = view.image.broker(broker)->epoch.value + 1;
    protocol::BrokerRegistrationRequest request{.broker_id = broker.value, .cluster_id = "c"};
    request.incarnation_id = Uuid{77, static_cast<uint64_t>(epoch)};
    for (const SupportedFeature& feature : registered_features())
      request.features.push_back({feature.name, feature.min_level, feature.max_level});
    if (claims_clean_stop) request.previous_broker_epoch = epoch - 1;
    request.log_dirs = {directory_of(broker.value)};
    return plan_broker_registration(view, request, Offset(epoch), {}).value().records;
  };
  return remembered(from, {claims_clean_stop ? 'c' : 'r', static_cast<char>(broker.value)}, plan).first;
}

SearchController::Id SearchController::report(Id from, BrokerId broker, LeaderEpoch epoch,
                                              const SearchLog& log) {
  const auto plan = [&](const ControllerView& view, LogEndReports& reports, IsrAnswer&) {
    reports.add(view.image, report_of(view.image, broker, epoch, log), {});
    return RecordBuffer();
  };
  return remembered(from,
                    fmt::format("l{} {} {} {} {}", broker.value, epoch.value, log.records, log.high_watermark,
                                log.uncommitted),
                    plan)
      .first;
}

SearchController::Id SearchController::report_conflict(Id from, BrokerId sender, LeaderEpoch epoch,
                                                       BrokerId replica) {
  if (!partition(from).has_leader()) return from;
  const auto plan = [&](const ControllerView& view, LogEndReports& reports, IsrAnswer&) {
    protocol::BrokerHeartbeatRequest heartbeat = heartbeat_of(view.image, sender);
    heartbeat.conflicts = {{kPartition.topic_id, 0, epoch.value, replica.value}};
    reports.add(view.image, heartbeat, {});
    return plan_log_end_elections(view, {&kPartition, 1}, {}).records;
  };
  return remembered(from, fmt::format("x{} {} {}", sender.value, epoch.value, replica.value), plan).first;
}

SearchController::Id SearchController::without_reports(Id from) {
  const auto plan = [](const ControllerView&, LogEndReports& reports, IsrAnswer&) {
    reports = {};
    return RecordBuffer();
  };
  return remembered(from, "w", plan).first;
}

SearchController::Id SearchController::elect_among(Id from, const std::map<BrokerId, std::string>& logs,
                                                   bool requested) {
  if (partition(from).has_leader()) return from;
  const auto plan = [&](const ControllerView& view, LogEndReports& reports, IsrAnswer&) {
    // The high watermark is left out: after a power loss its checkpoint may be of any age.
    for (const auto& [broker, log] : logs)
      reports.add(view.image, report_of(view.image, broker, partition(from).leader_epoch, {log}), {});
    if (!requested) return plan_log_end_elections(view, {&kPartition, 1}, {}).records;
    return plan_elect_leaders(view, {.election_type = 1, .topic_partitions = std::nullopt}).value().records;
  };
  std::string input = requested ? "R" : "A";
  for (const auto& [broker, log] : logs) input += fmt::format("{}:{}|", broker.value, log);
  return remembered(from, input, plan).first;
}

SearchController::Id SearchController::elect(Id from) {
  const auto plan = [&](const ControllerView& view, auto&&...) {
    return plan_log_end_elections(view, {&kPartition, 1}, {}).records;
  };
  return remembered(from, "e", plan).first;
}

std::pair<SearchController::Id, IsrAnswer> SearchController::alter(Id from, IsrMember sender,
                                                                   const IsrChange& change) {
  const auto plan = [&](const ControllerView& view, LogEndReports&, IsrAnswer& answer) {
    protocol::AlterPartitionRequest request{.broker_id = sender.id.value, .broker_epoch = sender.epoch.value};
    auto& wish = request.topics.emplace_back().partitions.emplace_back();
    request.topics[0].topic_id = kPartition.topic_id;
    wish.leader_epoch = change.leader_epoch.value;
    wish.partition_epoch = change.partition_epoch.value;
    wish.slack = change.slack.value_or(kNoSlackChange);
    for (const IsrMember& member : change.isr)
      wish.new_isr_with_epochs.push_back({member.id.value, member.epoch.value});
    auto planned = plan_alter_partition(view, request, 3);
    answer.error = ErrorCode::kStaleBrokerEpoch;
    if (!planned) return RecordBuffer();
    ASSERT(planned->refused.empty(), "the state machines have every transition that a leader proposes");
    const auto& result = planned->response.topics.at(0).partitions.at(0);
    answer = {static_cast<ErrorCode>(result.error_code),
              LeaderEpoch(result.leader_epoch),
              PartitionEpoch(result.partition_epoch),
              {}};
    for (const int32_t id : result.isr) answer.isr.emplace_back(id);
    return std::move(planned->records);
  };
  return remembered(
      from,
      std::string{'a', static_cast<char>(sender.id.value), static_cast<char>(sender.epoch.value)} +
          key_of(change),
      plan);
}

}  // namespace moldau::sim
