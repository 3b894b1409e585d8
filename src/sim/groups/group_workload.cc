#include "sim/groups/group_workload.h"

#include <fmt/format.h>

#include <array>

#include "protocol/messages/consumer_group_describe.h"
#include "protocol/messages/describe_groups.h"

namespace moldau::sim {

std::map<std::string, std::string> GroupWorkload::broker_configs() {
  const std::string session = std::to_string(kGroupSessionTimeoutMs);
  return {{"group.min.session.timeout.ms", session},
          {"group.consumer.min.session.timeout.ms", session},
          {"group.consumer.session.timeout.ms", session},
          {"group.consumer.min.heartbeat.interval.ms", "500"},
          {"group.consumer.heartbeat.interval.ms", "500"}};
}

GroupWorkload::GroupWorkload(const ClientWorld& clients, Options options)
    : group_{clients, "consumers", {{"events-0"}, {"events-1"}}},
      topics_(group_, std::move(options.topic_configs)),
      observer_(group_.machine) {
  Prng& prng = group_.machine.prng;
  constexpr std::array<uint64_t, 8> kClassicPercents{0, 0, 0, 40, 60, 70, 80, 100};
  const uint64_t classic_percent = kClassicPercents.at(prng.below(kClassicPercents.size()));
  const bool cooperative = prng.chance(50);
  for (int64_t i = prng.between(2, 4); i > 0; --i)
    consumers_.emplace_back(group_, GroupConsumerOptions{.name = fmt::format("consumer-{}", i),
                                                         .is_static = prng.chance(30),
                                                         .transactional = options.transactions,
                                                         .classic_percent = classic_percent,
                                                         .cooperative = cooperative});
}

void GroupWorkload::start() {
  topics_.start([this] {
    for (GroupConsumer& consumer : consumers_) consumer.start();
  });
}

std::vector<ProgressGoal> GroupWorkload::progress_goals() const {
  return {{"the group", 4, [this] { return group_.accepted_commits; }}};
}

void GroupWorkload::describe() {
  const protocol::ConsumerGroupDescribeRequest request{{group_.id}};
  observer_.send(group_.coordinator, request, 1,
                 [this](const protocol::ConsumerGroupDescribeResponse* response) {
                   if (!response) return observer_.back_off([this] { describe(); });
                   if (error_in(&response->groups.at(0)) == ErrorCode::kGroupIdNotFound)
                     return describe_classic_group();
                   on_described(response->groups[0]);
                 });
}

void GroupWorkload::describe_classic_group() {
  const protocol::DescribeGroupsRequest request{{group_.id}};
  observer_.send(group_.coordinator, request, 5, [this](const protocol::DescribeGroupsResponse* response) {
    if (!response) return observer_.back_off([this] { describe(); });
    on_described(response->groups.at(0));
  });
}

template <class Group>
void GroupWorkload::on_described(const Group& described) {
  if (described.error_code != 0) return observer_.back_off([this] { describe(); });
  std::set<std::string_view> member_ids;
  for (const auto& member : described.members) member_ids.insert(member.member_id);
  instability_ = topics_.is_done() ? find_instability(group_, consumers_, described.group_state, member_ids)
                                   : "its topics cannot be created or grown";
  if (!instability_.empty()) observer_.pause(400, [this] { describe(); });
}

void GroupWorkload::finish(const RunUntil& run_until) {
  group_.calm = true;
  group_.machine.lane.post([this] { describe(); });
  const bool ended = run_until([this] { return instability_.empty() || !group_.ledger.faults().empty(); });
  if (!ended && group_.machine.report.clean())
    group_.machine.report.violate("unstable group", "all has healed, and " + instability_);
  group_.report_ledger_faults();
}

}  // namespace moldau::sim
