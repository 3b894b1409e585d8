#include "sim/streams/streams_workload.h"

#include <fmt/format.h>

#include <utility>

#include "sim/clients/topic_requests.h"

namespace moldau::sim {
namespace {

constexpr int32_t kStreamsPartitions = 2;

}  // namespace

std::map<std::string, std::string> StreamsWorkload::draw_broker_configs(Prng& prng) {
  const std::string session = std::to_string(kGroupSessionTimeoutMs);
  return {{"group.streams.min.session.timeout.ms", session},
          {"group.streams.session.timeout.ms", session},
          {"group.streams.min.heartbeat.interval.ms", "500"},
          {"group.streams.heartbeat.interval.ms", "500"},
          {"group.streams.initial.rebalance.delay.ms", prng.chance(50) ? "0" : "500"},
          {"group.streams.assignment.interval.ms", prng.chance(70) ? "0" : "1000"},
          {"group.streams.num.standby.replicas", std::to_string(prng.between(1, 2))}};
}

StreamsWorkload::StreamsWorkload(const ClientWorld& clients, Options options)
    : options_(std::move(options)),
      application_{{clients,
                    "counter",
                    {{"words", {}, kStreamsPartitions}, {"counter-repartition", {}, kStreamsPartitions}}}},
      admin_(clients) {
  build_topology();
  const int64_t processes = clients.prng.between(2, 3);
  for (int64_t i = clients.prng.between(2, 4); i > 0; --i) {
    GroupConsumerOptions thread{.name = fmt::format("thread-{}", i),
                                .is_static = clients.prng.chance(25),
                                .transactional = options_.transactions};
    thread.make_membership = [this, process = i % processes](RoutingClient& client, MemberClaim identity) {
      return std::make_unique<StreamsMembership>(application_, client, std::move(identity),
                                                 fmt::format("process-{}", process));
    };
    threads_.emplace_back(group_, std::move(thread));
  }
}

void StreamsWorkload::build_topology() {
  const auto internal_topic = [this](std::string_view name) {
    protocol::StreamsGroupHeartbeatRequest::TopicInfo topic{.name = name,
                                                            .replication_factor = options_.replicas};
    for (const auto& [key, value] : options_.topic_configs) topic.topic_configs.push_back({key, value});
    return topic;
  };
  application_.topology.subtopologies = {
      {.subtopology_id = "0",
       .source_topics = {group_.topic_name(0)},
       .state_changelog_topics = {internal_topic("counter-changelog")},
       .repartition_sink_topics = {group_.topic_name(1)}},
      {.subtopology_id = "1", .repartition_source_topics = {internal_topic(group_.topic_name(1))}}};
}

// If the source topic comes late, the internal topics are created under faults.
void StreamsWorkload::start() {
  ensure_feature(admin_, "streams.version", 1, [this] {
    for (GroupConsumer& thread : threads_) thread.start();
    admin_.pause(group_.machine.prng.chance(25) ? 5000 : 1, [this] {
      ensure_topic(admin_,
                   {group_.topic_name(0), kStreamsPartitions, options_.replicas, options_.topic_configs},
                   [this] { describe(); });
    });
  });
}

std::vector<ProgressGoal> StreamsWorkload::progress_goals() const {
  return {{"the streams group", 4, [this] { return group_.accepted_commits; }}};
}

void StreamsWorkload::describe() {
  const protocol::StreamsGroupDescribeRequest request{{group_.id}};
  admin_.send(group_.coordinator, request, 1, [this](const protocol::StreamsGroupDescribeResponse* response) {
    const auto describe_later = [this] { admin_.pause(800, [this] { describe(); }); };
    if (!response || response->groups.at(0).error_code != 0) return admin_.back_off(describe_later);
    on_described(response->groups[0]);
    if (!instability_.empty()) describe_later();
  });
}

void StreamsWorkload::on_described(const protocol::StreamsGroupDescribeResponse::DescribedGroup& described) {
  std::vector<TaskCopy> copies;
  std::set<std::string_view> member_ids;
  for (const auto& member : described.members) {
    member_ids.insert(member.member_id);
    for (const AssignedTask& task :
         assigned_tasks(member.assignment.active_tasks, member.assignment.standby_tasks))
      copies.push_back({std::string(member.member_id), std::string(member.process_id), task});
  }
  application_.tasks.on_described(copies);
  if (group_.calm) instability_ = find_instability(group_, threads_, described.group_state, member_ids);
}

void StreamsWorkload::finish(const RunUntil& run_until) {
  InvariantReport& report = group_.machine.report;
  group_.calm = true;
  const bool stable = run_until([this] { return instability_.empty(); });
  for (const auto& [rule, text] : application_.tasks.faults()) report.violate(rule, text);
  group_.report_ledger_faults();
  if (!stable && report.clean())
    report.violate("unstable group", "all has healed, and in the streams group " + instability_);
}

}  // namespace moldau::sim
