// Random requests, topic changes, failures and loads, against a model of the share coordinators.
#include <random>

#include "coordinator/group/share/testdata/share_bench.h"

namespace moldau::share_group::test {
namespace {

auto stored_parts(const ShareGroup& group) {
  std::vector<std::tuple<std::string, Subscription, CurrentAssignment>> members;
  group.members.for_each(
      [&](const auto& id, const Member& m) { members.emplace_back(id, *m.subscription, *m.current); });
  std::map<std::string, Assignment> targets;
  group.targets.for_each([&](const auto& id, const auto& target) { targets[id] = *target; });
  std::map<std::string, int32_t> subscribers;
  group.subscribers.for_each([&](const auto& name, int32_t count) { subscribers[name] = count; });
  return std::tuple(group.epoch, group.metadata_hash, group.assignment_epoch, group.assigned_at, *group.state,
                    members, targets, subscribers);
}

class RandomShareGroup : ShareBench {
 public:
  explicit RandomShareGroup(uint32_t seed) : random_(seed) {}

  void step() {
    const std::string member(1, "abc"[below(3)]), name(1, "tu"[below(2)]);
    const TopicImage* topic = base.image().topic(name);
    base.fail_next_append = below(10) == 0;
    switch (below(14)) {
      case 0: join(member, {name}); break;
      case 1: heartbeat(member, epochs[member], std::vector<std::string_view>{"t", "u"}); break;
      case 2: heartbeat(member, std::max(epochs[member], 1)); break;
      case 3: heartbeat(member, kLeaveEpoch); break;
      case 4: base.topic(name, topic ? static_cast<int32_t>(topic->partitions.size()) + 1 : 2); break;
      case 5:
        if (topic && below(3) == 0) base.delete_topic(name);
        break;
      case 6: base.wait_ms(static_cast<int64_t>(below(40'000))); break;
      case 7:
        base.reload();
        running_ = {};
        break;
      case 8:
        if (is_idle()) send(reset(name, 0, 7).value_or(StateChange()));
        break;
      case 9:
        if (is_idle()) send(delete_state().value_or(StateChange()));
        break;
      case 10: delete_group(); break;
      default: advance();
    }
    check_state();
  }

  void check_compaction() {
    const size_t compacted = below(base.log.size() + 1);
    const auto shard = base.replayed(compacted, below(2) == 0);
    const auto* loaded = shard->groups().find<ShareGroup>("g");
    ASSERT_EQ(loaded != nullptr, group() != nullptr);
    if (loaded) EXPECT_TRUE(stored_parts(*loaded) == stored_parts(*group()));
  }

  void check_recovery() {
    faults_ = base.fail_next_append = false;
    base.topic("t", 1);
    join("last", {"t"});
    for (int second = 0; second < 80; ++second) {
      advance();
      poll("last");
    }
    EXPECT_EQ(poll("last"), base.image().topic("t")->partitions.size());
    EXPECT_TRUE(group()->state->is_settled());
    EXPECT_FALSE(kind().states().next_deadline());
    check_state();
  }

 private:
  size_t below(size_t limit) { return random_() % limit; }
  bool is_idle() const { return running_.partitions.empty(); }

  void advance() {
    if (is_idle()) return send(resume());
    kind().states().take_due(base.now().now);  // as the driver does while a change runs
    finish(std::exchange(running_, {}), result_);
  }

  void send(StateChange change) {
    result_ = {};
    running_ = std::move(change);
    for (const TopicPartition& id : running_.partitions) {
      if (faults_ && below(10) == 0) {
        result_.failed[id] = ErrorCode::kCoordinatorNotAvailable;
        if (below(2) == 0) continue;  // otherwise only the response is lost
      }
      if (running_.kind == StateChange::Kind::kDelete)
        state_epochs_.erase(id);
      else
        EXPECT_LT(std::exchange(state_epochs_[id], running_.state_epoch), running_.state_epoch) << "SG3";
    }
  }

  void check_state() {
    const StatePartitions state = group() ? *group()->state : StatePartitions();
    for (const TopicPartition& id : state.initialized) EXPECT_TRUE(state_epochs_.contains(id));
    for (const auto& [id, epoch] : state_epochs_) {
      const auto listed = std::ranges::count(state.initializing, id) +
                          std::ranges::count(state.initialized, id) +
                          std::ranges::count(state.deleting, id.topic_id);
      EXPECT_TRUE(listed == 1 || !base.image().partition(id)) << "SG1";
    }
    if (!group()) return;
    group()->members.for_each([&](const std::string&, const Member& member) {
      for (const TopicPartition& id : member.current->partitions)
        EXPECT_TRUE(std::ranges::binary_search(state.initialized, id) || !base.image().partition(id))
            << "SG2";
    });
  }

  std::mt19937 random_;
  bool faults_ = true;
  StateChange running_;
  ChangeResult result_;
  std::map<TopicPartition, int32_t> state_epochs_;  // what the share coordinators have
};

TEST(ShareGroupProperties, HoldUnderFailuresAndCompaction) {
  for (uint32_t seed = 0; seed < 100 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomShareGroup run(seed);
    for (int step = 0; step < 300 && !HasFailure(); ++step) {
      run.step();
      if (step % 10 == 0) run.check_compaction();
    }
    run.check_recovery();
  }
}

}  // namespace
}  // namespace moldau::share_group::test
