// Random members of both protocols join, leave, crash and lose responses, while topics change, appends fail and the coordinator
// moves. No partition ever has two owners, a replay of the log gives the same group, and the group converges in the end.
#include <fmt/format.h>

#include <list>
#include <random>
#include <set>

#include "coordinator/group/consumer/testdata/shard_bench.h"

namespace moldau::consumer::test {
namespace {

constexpr std::array kTopics{"t0", "t1", "t2", "u0"};

// Everything that the shard has of the consumer group.
std::vector<CoordinatorRecord> contents(const GroupShard& shard) {
  const ConsumerGroup* group = shard.groups().find<ConsumerGroup>("g");
  if (!group) return {};
  std::vector<CoordinatorRecord> out{
      epoch_record("g", group->epoch(), group->metadata_hash()),
      assignment_epoch_record("g", group->assignment_epoch(), group->assigned_at()),
      {std::string(name_of(group->state())), group->preferred_assignor()}};
  group->members().for_each([&](const std::string& id, const Member& member) {
    out.push_back(metadata_record("g", id, member.metadata.get()));
    out.push_back(current_record("g", id, member.current.get()));
  });
  group->targets().for_each(
      [&](const auto& id, const auto& target) { out.push_back(target_record("g", id, target.get())); });
  group->resolved_regexes().for_each(
      [&](const auto& regex, const auto& r) { out.push_back(regex_record("g", regex, r.get())); });
  group->subscribed_topics().for_each([&](const std::string& name, int32_t n) {
    out.push_back({name, std::to_string(n)});
  });
  return out;
}

struct ModelClient {
  bool classic = false;  // with an eager assignor
  std::string id;
  std::optional<std::string> instance;
  TopicNames topics;
  std::string regex;
  std::optional<std::string_view> assignor;
  int32_t epoch = 0;
  Assignment owned;
  std::optional<Assignment> next;  // received, and not applied yet
  bool send_everything = true;
  bool must_join = true;
  CallId join = 0, sync = 0;  // that it waits for
};

class RandomGroup {
 public:
  explicit RandomGroup(uint64_t seed) : random_(seed), with_classic_(seed % 2 == 1) {
    for (const char* name : kTopics) bench_.topic(name, 1 + static_cast<int32_t>(below(5)));
  }

  void disturb() {
    const size_t choice = below(100);
    bench_.fail_next_append = below(25) == 0;
    if (choice < 6 && clients_.size() < 7) return start_client();
    if (choice < 18) return bench_.wait_ms(static_cast<int64_t>(below(below(12) == 0 ? 30'000 : 1500)));
    if (choice < 19) return move_coordinator();
    if (choice < 21 && !with_classic_) return change_topic();
    if (clients_.empty()) return;
    const auto client = std::next(clients_.begin(), static_cast<int64_t>(below(clients_.size())));
    if (choice < 25) return stop_client(client, below(3) == 0);
    if (choice < 27 && !with_classic_) return subscribe(*client);
    step(*client, below(8) == 0);
  }

  void settle() {
    bench_.fail_next_append = false;
    for (int round = 0; round < 150; ++round) {
      for (ModelClient& client : clients_) step(client, false);
      bench_.wait_ms(1000);
      check_owners();
    }
    std::set<TopicPartition> wanted, owned;
    for (const ModelClient& client : clients_) {
      owned.insert(client.owned.begin(), client.owned.end());
      for (const std::string name : kTopics)
        if (std::ranges::count(client.topics, name) > 0 ||
            (!client.regex.empty() && name[0] == client.regex[0]))
          for (const TopicPartition& partition : partitions_of(name)) wanted.insert(partition);
    }
    ASSERT_TRUE(wanted == owned) << wanted.size() << " partitions, " << owned.size() << " owned";
    if (!bench_.group()) return;
    ASSERT_EQ(bench_.group()->state(), clients_.empty() ? State::kEmpty : State::kStable);
    ASSERT_EQ(bench_.group()->size(), clients_.size());
  }

  // A client that the coordinator has removed does not count: its commits are refused.
  void check_owners() {
    const auto* classic = bench_.shard().groups().find<ClassicGroup>("g");
    const ConsumerGroup* group = bench_.group();
    std::set<TopicPartition> used, stored;
    for (const ModelClient& client : clients_) {
      if (!(classic ? classic->members().contains(client.id) : group && group->member(client.id))) continue;
      for (const TopicPartition& partition : client.owned)
        ASSERT_TRUE(used.insert(partition).second) << client.id;
    }
    if (!group) return;
    group->members().for_each([&](const std::string& id, const Member& member) {
      for (const TopicPartition& partition : member.current->all_owned())
        ASSERT_TRUE(stored.insert(partition).second && group->is_owned(partition)) << id;
    });
  }

  void check_replay() {
    const auto expected = contents(bench_.shard());
    ASSERT_TRUE(contents(*bench_.replayed()) == expected);
    ASSERT_TRUE(contents(*bench_.replayed(below(bench_.log.size() + 1), below(2) == 0)) == expected);
  }

 private:
  size_t below(size_t n) { return random_() % n; }

  Assignment partitions_of(const std::string& name) const {
    Assignment out;
    if (const TopicImage* topic = bench_.image().topic(name))
      topic->partitions.for_each([&](PartitionId p, const auto&) { out.push_back({topic->id, p}); });
    return out;
  }

  void subscribe(ModelClient& client) {
    client.topics.clear();
    for (const char* name : kTopics)
      if (with_classic_ || below(2) == 0) client.topics.emplace_back(name);
    client.regex = with_classic_ ? "" : std::array{"", "", "t.*", "u.*", "x.*"}[below(5)];
    client.send_everything = true;
  }

  void start_client() {
    ModelClient client{.classic = with_classic_ && below(2) == 0};
    if (!client.classic) client.id = fmt::format("m{}", ++started_);
    const std::string instance = fmt::format("i{}", below(6));
    if (!with_classic_ && instance < "i2" &&
        std::ranges::count(clients_, std::optional(instance), &ModelClient::instance) == 0)
      client.instance = instance;
    if (below(4) == 0) client.assignor = "range";
    subscribe(client);
    clients_.push_back(std::move(client));
  }

  void stop_client(std::list<ModelClient>::iterator client, bool crashes) {
    HeartbeatRequest request =
        ShardBench::owning(client->id, client->instance ? kStaticLeaveEpoch : kLeaveEpoch, {});
    request.instance_id = client->instance;
    if (!crashes && client->classic) bench_.classic_leave(client->id);
    if (!crashes && !client->classic) bench_.heartbeat(request);
    clients_.erase(client);
  }

  void move_coordinator() {
    bench_.reload();
    for (ModelClient& client : clients_) {
      client.must_join = client.must_join || client.join != 0 || client.sync != 0;
      client.join = client.sync = 0;
    }
  }

  void change_topic() {
    const std::string name = kTopics[below(kTopics.size())];
    if (bench_.image().topic(name) && below(3) == 0) return bench_.delete_topic(name);
    bench_.topic(name, static_cast<int32_t>(partitions_of(name).size()) + 1);
  }

  void step(ModelClient& client, bool loses_response) {
    if (client.classic) return step_classic(client, loses_response);
    if (client.next && below(4) != 0) client.owned = *std::exchange(client.next, std::nullopt);
    HeartbeatRequest request = ShardBench::owning(client.id, client.epoch, client.owned);
    request.instance_id = client.instance;
    if (client.send_everything) {
      request.rebalance_timeout_ms = 20'000;
      request.subscribed_topic_names.emplace(client.topics.begin(), client.topics.end());
      request.subscribed_topic_regex = client.regex;
      request.server_assignor = client.assignor;
    }
    const HeartbeatResponse response = bench_.heartbeat(request);
    client.send_everything = loses_response || response.error_code != 0;
    if (loses_response || response.error_code == static_cast<int16_t>(ErrorCode::kCoordinatorNotAvailable))
      return;
    client.epoch = response.member_epoch;
    if (response.error_code != 0) {
      client.owned.clear();
      client.next.reset();
    } else if (response.assignment) {
      // It starts to consume new partitions at once, and takes its time to give up the others.
      client.next = flattened(response.assignment->topic_partitions);
      client.owned.insert(client.owned.end(), client.next->begin(), client.next->end());
      sort_unique(client.owned);
    }
  }

  void step_classic(ModelClient& client, bool loses_response) {
    if (client.join != 0) return finish_join(client);
    if (client.sync != 0) {
      if (!bench_.syncs.contains(client.sync)) return;
      const SyncResult& result = bench_.syncs.at(std::exchange(client.sync, 0));
      client.must_join = loses_response || result.error != ErrorCode::kNone;
      if (!client.must_join) client.owned = result.assignment;
    } else if (client.must_join) {
      client.owned.clear();
      client.join = bench_.classic_join(client.id, client.topics);
    } else {
      client.must_join =
          bench_.classic_heartbeat(client.id, client.epoch) != ErrorCode::kNone && !loses_response;
    }
  }

  void finish_join(ModelClient& client) {
    if (!bench_.joins.contains(client.join)) return;
    const JoinResult result = bench_.joins.at(std::exchange(client.join, 0));
    if (result.error == ErrorCode::kUnknownMemberId) client.id.clear();
    if (result.error != ErrorCode::kNone) return;
    client.id = result.member_id;
    client.epoch = result.generation;
    std::map<std::string, Assignment> assignments;
    size_t next = 0;
    if (!result.members.empty())
      for (const char* name : kTopics)
        for (const TopicPartition& partition : partitions_of(name))
          assignments[result.members[next++ % result.members.size()]].push_back(partition);
    client.sync = bench_.classic_sync(client.id, client.epoch, assignments);
  }

  std::mt19937_64 random_;
  const bool with_classic_;  // then all members subscribe to all topics, which the model's leader assumes
  ShardBench bench_;
  std::list<ModelClient> clients_;
  int started_ = 0;
};

TEST(RandomConsumerGroups, NeverShareAPartitionAndConverge) {
  for (uint64_t seed = 0; seed < 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    RandomGroup group(seed);
    for (int step = 1; step <= 600 && !HasFailure(); ++step) {
      group.disturb();
      group.check_owners();
      if (step % 100 == 0) group.check_replay();
    }
    group.settle();
    group.check_replay();
  }
}

}  // namespace
}  // namespace moldau::consumer::test
