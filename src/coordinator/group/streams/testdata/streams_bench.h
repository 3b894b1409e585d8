// StreamsBench: a shard for tests of streams groups, and a model of their members. The group's id is "g".
#pragma once
#include "coordinator/group/consumer/testdata/shard_bench.h"
#include "coordinator/group/streams/streams_kind.h"

namespace moldau::streams::test {

inline GroupOptions without_delays(int32_t standby_replicas = 0) {
  GroupOptions options;
  options.streams.initial_delay_ms = options.streams.assignment_interval.value = 0;
  options.streams.standby_replicas = standby_replicas;
  return options;
}

// Such as "0 1 s2": the partitions of the active and standby tasks.
inline std::string text_of(const Tasks& tasks) {
  std::string out;
  for (const auto& [task, copy] : tasks) {
    if (!out.empty()) out += ' ';
    if (copy.role != Role::kActive) out += 's';
    out += std::to_string(task.partition);
  }
  return out;
}

struct StreamThread {
  std::string id, process;
  std::optional<std::string> instance;
  int32_t epoch = kJoinEpoch;
  Tasks tasks;

  HeartbeatRequest request() const {
    HeartbeatRequest out{.group_id = "g", .member_id = id, .member_epoch = epoch, .instance_id = instance};
    out.active_tasks = task_ids<HeartbeatRequest::TaskIds>(tasks, Role::kActive);
    out.standby_tasks = task_ids<HeartbeatRequest::TaskIds>(tasks, Role::kStandby);
    out.warmup_tasks.emplace();
    if (epoch != kJoinEpoch) return out;
    out.rebalance_timeout_ms = 20'000;
    out.process_id = process;
    out.user_endpoint = HeartbeatRequest::Endpoint{process, 80};
    out.topology.emplace().subtopologies.push_back(
        {.subtopology_id = "0", .source_topics = {"in"}, .state_changelog_topics = {{"log"}}});
    return out;
  }
  void take(const HeartbeatResponse& response) {
    epoch = response.member_epoch;
    if (response.active_tasks)
      tasks = tasks_from(*response.active_tasks, *response.standby_tasks, *response.warmup_tasks);
  }
};

class StreamsBench : public consumer::test::ShardBench {
 public:
  explicit StreamsBench(GroupOptions options = without_delays(), int32_t tasks = 4)
      : ShardBench(std::move(options)) {
    topic("in", tasks);
    topic("log", tasks);
  }

  const StreamsGroup* stored() { return shard().groups().find<StreamsGroup>("g"); }

  // The outcome is in `last`.
  ErrorCode send(const HeartbeatRequest& request) {
    if (const Status valid = check_heartbeat(request); !valid) return valid.error().code;
    auto outcome = shard().streams_groups().heartbeat(request, {"c", "/h", 1}, now());
    if (!outcome) return outcome.error().code;
    last = std::move(*outcome);
    return perform(std::exchange(last.effects, {}));
  }
  // Returns the thread's tasks after a heartbeat that has to succeed.
  std::string beat(StreamThread& thread) {
    EXPECT_EQ(send(thread.request()), ErrorCode::kNone) << thread.id;
    thread.take(last.response);
    return text_of(thread.tasks);
  }
  void leave(StreamThread& thread, int32_t epoch = kLeaveEpoch) {
    thread.epoch = epoch;
    beat(thread);
  }
  bool has_status(StatusCode code) const {
    return std::ranges::count(*last.response.status, static_cast<int8_t>(code),
                              &HeartbeatResponse::Status::status_code) > 0;
  }
  ErrorCode commit(std::string_view member, int32_t epoch, int32_t partition) {
    protocol::OffsetCommitRequest request{
        .group_id = "g", .generation_id_or_member_epoch = epoch, .member_id = member};
    request.topics.push_back({"in", image().topic("in")->id, {{partition, 7}}});
    auto outcome = shard().commit(request, {"c", "/h", 9}, now());
    perform(std::move(outcome.effects));
    return static_cast<ErrorCode>(outcome.response.topics[0].partitions[0].error_code);
  }

  HeartbeatOutcome last;
};

}  // namespace moldau::streams::test
