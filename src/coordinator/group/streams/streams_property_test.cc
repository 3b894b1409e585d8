#include <random>
#include <set>

#include "coordinator/group/streams/sticky_assignor.h"
#include "coordinator/group/streams/testdata/streams_bench.h"

namespace moldau::streams::test {
namespace {

// Counts the copies of tasks, and checks SG2 and SG3.
struct TaskCensus {
  std::set<TaskId> active;
  std::set<std::pair<std::string, TaskId>> copies;

  void add(std::string_view process, const Tasks& tasks) {
    for (const auto& [task, copy] : tasks) {
      EXPECT_TRUE(copy.role != Role::kActive || active.insert(task).second)
          << "two owners of " << task.partition;
      EXPECT_TRUE(copies.emplace(process, task).second) << process << " has two copies of " << task.partition;
    }
  }
};

std::vector<CoordinatorRecord> whole_state(const StreamsGroup* group) {
  if (!group) return {};
  std::vector<CoordinatorRecord> out{
      group_metadata_record("g", group->metadata()),
      topology_record("g", group->topology()->value()),
      assignment_epoch_record("g", group->assignment_epoch(), group->assigned_at()),
      {std::to_string(group->endpoints_epoch())}};
  group->members().for_each([&](const std::string& id, const Member& member) {
    out.insert(out.end(),
               {member_record("g", id, *member.metadata), target_record("g", id, group->target(id)),
                current_record("g", id, *member.current)});
    std::string indexes =
        group->static_member(member.metadata->instance_id.value_or("")) == &member ? "static" : "";
    for (int32_t partition = 0; partition < 20; ++partition)
      for (const Role role : {Role::kActive, Role::kStandby})
        indexes += group->is_taken({"0", partition}, role, member) ? 'x' : '-';
    out.push_back({indexes});
  });
  return out;
}

class StreamsHistory {
 public:
  explicit StreamsHistory(uint64_t seed)
      : random_(seed), standbys_(seed % 3), is_slow_(seed % 5 < 3), bench_(options(seed)) {
    for (size_t i = 0; i < threads_.size(); ++i) {
      if (i % 2 == 0) threads_[i].instance = std::to_string(i);
      restart(threads_[i]);
    }
  }

  void step() {
    StreamThread& thread = threads_[random_() % threads_.size()];
    bench_.fail_next_append = random_() % 15 == 0;
    switch (random_() % 24) {
      case 0: restart(thread); break;
      case 1:
      case 2:
        thread.epoch = thread.instance ? kStaticLeaveEpoch : kLeaveEpoch;
        bench_.send(thread.request());
        restart(thread);
        break;
      case 3: bench_.reload(); break;
      case 4:
      case 5: bench_.wait_ms(static_cast<int64_t>(random_() % 20'000)); break;
      case 6: bench_.send(thread.request()); break;  // the response is lost
      case 7:
        bench_.topic("log", tasks_);
        if (random_() % 4 == 0) bench_.topic("in", ++tasks_);
        break;
      case 8: bench_.commit(thread.id, thread.epoch, 0); break;
      case 9: compare_with_replay(); break;
      default: is_slow_&& random_() % 2 == 0 ? slow_heartbeat(thread) : heartbeat(thread);
    }
    census();
  }

  void settle() {
    bench_.fail_next_append = false;
    bench_.topic("log", tasks_);
    std::set<std::string> processes;
    for (int round = 0; round < 20; ++round) {
      bench_.wait_ms(5'000);
      for (StreamThread& thread : threads_) {
        heartbeat(thread);
        processes.insert(thread.process);
      }
    }
    EXPECT_EQ(bench_.stored()->state(), State::kStable);
    EXPECT_EQ(std::ssize(census().active), tasks_);
    EXPECT_EQ(census().copies.size(),
              static_cast<size_t>(tasks_) * std::min(standbys_ + 1, processes.size()));
  }

 private:
  static GroupOptions options(uint64_t seed) {
    GroupOptions out = seed % 2 == 0 ? GroupOptions() : without_delays();
    out.streams.standby_replicas = static_cast<int32_t>(seed % 3);
    return out;
  }
  void restart(StreamThread& thread) {
    thread = {std::to_string(++starts_), std::to_string(random_() % 3), thread.instance};
  }
  void heartbeat(StreamThread& thread) {
    const ErrorCode error = bench_.send(thread.request());
    EXPECT_NE(error, ErrorCode::kInvalidRequest);
    if (error == ErrorCode::kNone)
      thread.take(bench_.last.response);
    else if (error != ErrorCode::kCoordinatorNotAvailable)
      thread = {thread.id, thread.process, thread.instance};
  }
  // The thread takes the epoch, but has not yet changed its tasks by the next heartbeat.
  void slow_heartbeat(StreamThread& thread) {
    const Tasks before = thread.tasks;
    heartbeat(thread);
    if (thread.epoch != kJoinEpoch) thread.tasks = before;
  }
  // What the threads believe. One that the group has removed can no longer commit.
  TaskCensus census() {
    TaskCensus out;
    for (const StreamThread& thread : threads_)
      if (bench_.stored() && bench_.stored()->member(thread.id)) out.add(thread.process, thread.tasks);
    return out;
  }
  void compare_with_replay() {
    const size_t compacted = random_() % (bench_.log.size() + 1);
    const auto shard = bench_.replayed(compacted, random_() % 2 == 0);
    EXPECT_TRUE(whole_state(shard->groups().find<StreamsGroup>("g")) == whole_state(bench_.stored()));
  }

  std::mt19937_64 random_;
  size_t standbys_;
  bool is_slow_;
  StreamsBench bench_;
  std::array<StreamThread, 6> threads_;
  int32_t tasks_ = 4;
  int starts_ = 0;
};

TEST(StreamsProperties, TasksHaveOneOwnerAndReplayGivesTheSameState) {
  for (uint64_t seed = 0; seed < 120 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    StreamsHistory history(seed);
    for (int i = 0; i < 300 && !HasFailure(); ++i) history.step();
    history.settle();
  }
}

size_t active_count(const Tasks& tasks) {
  return static_cast<size_t>(
      std::ranges::count_if(tasks, [](const auto& entry) { return entry.second.role == Role::kActive; }));
}

TEST(StickyTaskAssignor, IsCompleteAndBalancedAndMovesOnlyWhatANewMemberNeeds) {
  constexpr std::array<std::string_view, 4> kProcesses = {"p", "q", "r", "s"};
  std::mt19937_64 random(1);  // NOLINT(bugprone-random-generator-seed): the test must repeat
  for (int round = 0; round < 100 && !HasFailure(); ++round) {
    const size_t stateful = 1 + random() % 20, total = stateful + random() % 20, standbys = random() % 3;
    const TaskRanges ranges{{"0", {static_cast<int32_t>(stateful), true}},
                            {"1", {static_cast<int32_t>(total - stateful), false}}};
    std::vector<AssignorMember> members;
    std::vector<Tasks> before;
    std::set<std::string_view> processes;
    while (members.size() < 9) {
      for (size_t i = 0; i < before.size(); ++i) members[i].assigned = &before[i];
      members.push_back({kProcesses[random() % kProcesses.size()]});
      processes.insert(members.back().process);
      std::vector<Tasks> after = assign_tasks(ranges, members, static_cast<int32_t>(standbys));
      TaskCensus census;
      size_t moved = 0;
      for (size_t i = 0; i < members.size(); ++i) {
        census.add(members[i].process, after[i]);
        EXPECT_LE(active_count(after[i]) - total / members.size(), 1u);
        for (const auto& [task, copy] : after[i])
          if (copy.role == Role::kActive && (i == before.size() || !has_copy(before[i], task, Role::kActive)))
            ++moved;
      }
      EXPECT_EQ(census.active.size(), total);
      EXPECT_EQ(census.copies.size(), total + stateful * std::min(standbys, processes.size() - 1));
      EXPECT_EQ(moved, total / members.size());
      before = std::move(after);
    }
  }
}

TEST(StickyTaskAssignor, ANewMemberGetsItsShareOfStandbyTasks) {
  const TaskRanges ranges{{"0", {6, true}}};
  const std::vector<Tasks> before = assign_tasks(ranges, {{"p"}, {"q"}}, 1);
  for (const Tasks& tasks :
       assign_tasks(ranges, {{"p", {}, &before.front()}, {"q", {}, &before.back()}, {"r"}}, 1))
    EXPECT_EQ(tasks.size(), 4u);
}

TEST(StickyTaskAssignor, SpreadsCopiesAcrossTagValues) {
  const std::vector<AssignorMember> members{
      {"p", {"east"}}, {"q", {"east"}}, {"r", {"east"}}, {"s", {"west"}}};
  const std::vector<Tasks> tasks = assign_tasks({{"0", {8, true}}}, members, 1);
  TaskCensus by_zone;
  for (size_t i = 0; i < members.size(); ++i) by_zone.add(members[i].zone[0], tasks[i]);
  EXPECT_EQ(by_zone.copies.size(), 16u);
}

TEST(StickyTaskAssignor, SpreadsTenThousandTasksOverProcessesWithManyThreads) {
  std::vector<AssignorMember> members(1500, {"p"});
  members.resize(3000, {"q"});
  const std::vector<Tasks> tasks = assign_tasks({{"0", {10'000, true}}}, members, 1);
  size_t in_first = 0;
  for (size_t i = 0; i < 1500; ++i) in_first += active_count(tasks[i]);
  EXPECT_EQ(in_first, 5'000u);
}

TEST(StickyTaskAssignor, AFailoverPromotesTheStandbyTasks) {
  for (ptrdiff_t leaver = 0; leaver < 6; ++leaver) {
    std::vector<AssignorMember> members{{"p"}, {"q"}, {"r"}, {"s"}, {"t"}, {"u"}};
    const std::vector<Tasks> before = assign_tasks({{"0", {48, true}}}, members, 1);
    for (size_t i = 0; i < members.size(); ++i) members[i].assigned = &before[i];
    members.erase(members.begin() + leaver);
    const std::vector<Tasks> after = assign_tasks({{"0", {48, true}}}, members, 1);
    for (size_t i = 0; i < members.size(); ++i) {
      EXPECT_LE(active_count(after[i]), 11u);
      for (const auto& [task, copy] : after[i])
        EXPECT_TRUE(copy.role != Role::kActive || members[i].assigned->contains(task));
    }
  }
}

TEST(StickyTaskAssignor, AFailoverPassesOverAnIdleMemberWithoutTheState) {
  Tasks busy, idle;
  busy[{"0", 0}].role = Role::kActive;
  busy[{"0", 1}].role = Role::kStandby;
  idle[{"0", 0}].role = Role::kStandby;
  const std::vector<Tasks> after = assign_tasks({{"0", {2, true}}}, {{"p", {}, &busy}, {"q", {}, &idle}}, 1);
  EXPECT_TRUE(has_copy(after[0], {"0", 1}, Role::kActive));
}

}  // namespace
}  // namespace moldau::streams::test
