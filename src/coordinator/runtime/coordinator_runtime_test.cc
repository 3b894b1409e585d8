// The runtime with a shard that is not about groups, on a simulated broker.
#include "coordinator/runtime/coordinator_runtime.h"

#include <gtest/gtest.h>

#include "coordinator/common/deadline_queue.h"
#include "log/state/segment_names.h"
#include "replication/driver/testdata/broker_bench.h"
#include "replication/driver/testdata/test_fetcher.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;

// Keys with values. A key is removed a minute after it was written or loaded, or when the topic of that name is deleted.
class Leases final : public Shard {
 public:
  Result<std::string> put(ShardOperation& operation, const ShardWrite& write) {
    if (const ErrorCode error = operation.append(write); error != ErrorCode::kNone)
      return fail(storing_error(error));
    for (const CoordinatorRecord& record : write.records) {
      deadlines_.set(record.key, operation.now().now + 1min);
      if (auto watcher = watchers.extract(record.key))
        operation.respond<std::string>(std::move(watcher.mapped()), *record.value);
    }
    return "stored";
  }

  Status replay(Bytes key, std::optional<Bytes> value, Offset /*offset*/, ProducerId /*producer*/) override {
    if (value && as_text(*value) == "damaged") return fail(ErrorCode::kCorruptMessage);
    if (value)
      values[std::string(as_text(key))] = as_text(*value);
    else
      values.erase(std::string(as_text(key)));
    return {};
  }
  void replay_end_transaction(ProducerId /*producer*/, bool /*committed*/) override {}
  void on_loaded(ShardOperation& operation, const ImageChange& /*change*/) override {
    for (const auto& [key, value] : values) deadlines_.set(key, operation.now().now + 1min);
  }
  void on_image(ShardOperation& operation, const ImageChange& change) override {
    change.delta->each_topic(TopicChange::Kind::kDeleted, [&](const Uuid& /*id*/, const TopicChange& topic) {
      remove(operation, topic.name);
    });
  }
  std::optional<Instant> next_deadline() const override { return deadlines_.next(); }
  void on_deadline(ShardOperation& operation) override {
    remove(operation, *deadlines_.take_due(operation.now().now));
  }
  void on_unloaded() override {
    for (auto& [key, reply] : std::exchange(watchers, {})) reply(fail(ErrorCode::kNotCoordinator));
  }

  std::map<std::string, std::string> values;
  std::map<std::string, ShardReply<std::string>> watchers;  // wait for a key's next value

 private:
  static void remove(ShardOperation& operation, const std::string& key) {
    operation.append({.records = {{key, std::nullopt}}, .replay = true});
  }

  DeadlineQueue<std::string> deadlines_;
};

class CoordinatorRuntimeTest : public testing::TestWithParam<uint64_t> {
 protected:
  using Pending = std::shared_ptr<std::string>;  // empty, then the value or the name of the error

  explicit CoordinatorRuntimeTest(uint64_t seed = GetParam(), int cold_percent = sim::kColdBySeed)
      : bench_(seed, 3, cold_percent) {
    bench_.options.rules.max_message_bytes = 500;
    make_runtime();
  }

  void make_runtime() {
    leases_.emplace(
        ShardTable::Parts{runtime(), bench_.process().partitions(), test::kSelf, "leases", "", {5s, 100}},
        [](const ShardIdentity& /*identity*/) { return std::make_unique<Leases>(); });
  }
  io::Runtime& runtime() { return bench_.node().runtime(); }
  io::Lane& caller() { return *runtime().lanes().back(); }

  // Applies the bench's last change as a broker does: first to the partitions.
  void apply() {
    bench_.apply();
    bool applied = false;
    runtime().control_lane().post([&] {
      leases_->apply(bench_.change());
      io::fan_out(
          runtime().control_lane(), runtime().lanes(), [](size_t /*lane*/, io::Task finished) { finished(); },
          [&] { applied = true; });
    });
    bench_.wait([&] { return applied; });
  }
  void create(int partitions, BrokerId leader = test::kSelf, BrokerId follower = kNoBroker) {
    bench_.add_topic("leases", partitions, leader, follower);
    apply();
  }
  void restart() {
    leases_.reset();
    bench_.restart(sim::Crash::kProcessKill);
    make_runtime();
    apply();
    settle();
  }
  void settle() { bench_.world().run_for(2s); }

  void fetch_as_follower(Offset offset) {
    const auto fetch = std::make_shared<ports::FetchRequest>();
    fetch->parts.push_back({.partition = bench_.id("leases"), .offset = offset, .max_bytes = 1000});
    fetch->replica = ports::FetchingReplica{BrokerId(2)};
    caller().post([&] {
      std::make_shared<test::TestFetcher>(bench_.process().partitions(), caller())
          ->fetch(*fetch, [](const auto& /*outcomes*/) {});
    });
    bench_.world().run_for(100ms);
  }

  template <class Begin>
  Pending begin(const std::string& key, const Begin& operation) {
    auto pending = std::make_shared<std::string>();
    caller().post([this, key, operation, pending] {
      leases_->start<std::string>(caller(), leases_->place_of(caller(), key), operation,
                                  [this, pending](const Result<std::string>& result) {
                                    EXPECT_TRUE(caller().inside() && pending->empty());
                                    *pending = result ? *result : error_name(result.error().code);
                                  });
    });
    return pending;
  }
  Pending write(const ShardWrite& records) {
    return begin(records.records[0].key, [records](Leases& shard, ShardOperation& operation, auto reply) {
      operation.respond(std::move(reply), shard.put(operation, records));
    });
  }
  Pending put(const std::string& key, const std::string& value) {
    return write({.records = {{key, value}}, .replay = true});
  }
  Pending get(const std::string& key) {
    return begin(key, [key](Leases& shard, ShardOperation& operation, auto reply) {
      operation.respond<std::string>(std::move(reply),
                                     shard.values.contains(key) ? shard.values[key] : "none");
    });
  }
  Pending watch(const std::string& key) {
    return begin(key, [key](Leases& shard, ShardOperation& /*operation*/, auto reply) {
      shard.watchers.emplace(key, std::move(reply));
    });
  }
  std::string result(const Pending& pending) {
    bench_.wait([&] { return !pending->empty(); });
    return *pending;
  }

  test::BrokerBench bench_;
  std::optional<CoordinatorRuntime<Leases>> leases_;
};

TEST_P(CoordinatorRuntimeTest, OnlyTheLeaderIsTheCoordinator) {
  EXPECT_EQ(result(get("a")), "NOT_COORDINATOR");
  create(1, BrokerId(2));
  EXPECT_EQ(result(get("a")), "NOT_COORDINATOR");
  bench_.change_topic("leases");
  apply();
  EXPECT_EQ(result(get("a")), "none");
  const Pending watching = watch("a");
  settle();
  bench_.remove_topic("leases");
  apply();
  EXPECT_EQ(*watching, "NOT_COORDINATOR");
  EXPECT_EQ(result(get("a")), "NOT_COORDINATOR");
}

TEST_P(CoordinatorRuntimeTest, KeysReachTheirShardsAfterARestart) {
  create(5);
  const std::vector<std::string_view> keys = {"a", "b", "c", "d", "e", "f", "g", "a"};
  for (const std::string_view key : keys)
    EXPECT_EQ(result(put(std::string(key), std::string(key))), "stored");
  EXPECT_EQ(result(write({.records = {{"a", "damaged"}}})), "stored");  // loading skips it
  restart();
  std::string found(keys.size(), '?');
  size_t shards = 0;
  caller().post([&] {
    leases_->run_for_keys<std::string>(
        caller(), keys,
        [&](Leases& shard, ShardOperation& /*operation*/, std::span<const size_t> indexes) {
          std::string values;
          for (const size_t i : indexes) values += shard.values.at(std::string(keys[i]));
          return values;
        },
        [&](const auto& results) {
          for (const auto& [indexes, values] : results)
            for (size_t i = 0; i < indexes.size(); ++i) found[indexes[i]] = values.value().at(i);
          shards = results.size();
        });
  });
  bench_.wait([&] { return shards > 0; });
  EXPECT_EQ(found, "abcdefga");
  EXPECT_EQ(shards, 5U);
}

TEST_P(CoordinatorRuntimeTest, WritesAndLaterReadsWaitForTheHighWatermark) {
  create(1, test::kSelf, BrokerId(2));
  const Pending writing = put("a", "1");
  const Pending reading = get("a");
  settle();
  EXPECT_EQ(*writing + *reading, "");
  fetch_as_follower(Offset(1));
  EXPECT_EQ(*writing, "stored");
  EXPECT_EQ(*reading, "1");
  EXPECT_EQ(result(put("a", "2")), "COORDINATOR_NOT_AVAILABLE");
}

TEST_P(CoordinatorRuntimeTest, WithoutTheControllerAReadWaitsForALaterFetch) {
  create(1, test::kSelf, BrokerId(2));
  EXPECT_EQ(result(get("a")), "none");
  for (size_t lane = 0; lane < runtime().lanes().size(); ++lane)
    bench_.process().partitions().lane(lane).host()->lease.set_end(Instant::min());
  EXPECT_EQ(result(get("a")), "COORDINATOR_NOT_AVAILABLE");
  fetch_as_follower(Offset(0));
  const Pending reading = get("a");
  bench_.world().run_for(100ms);
  EXPECT_EQ(*reading, "");
  fetch_as_follower(Offset(0));
  EXPECT_EQ(*reading, "none");
}

TEST_P(CoordinatorRuntimeTest, ANewEpochReloadsTheShardAndKeepsChangesThatArriveMeanwhile) {
  bench_.add_topic("t");
  apply();
  create(1);
  EXPECT_EQ(result(put("a", "1")), "stored");
  EXPECT_EQ(result(put("t", "1")), "stored");
  const Pending watching = watch("a");
  settle();
  bench_.change_topic("leases");
  bench_.apply();
  const ImageChange election = bench_.change();
  bench_.remove_topic("t");
  bench_.apply();
  bench_.node().speed().hanging_percent = 100;
  bench_.node().speed().hanging_until = bench_.world().now() + 1s;
  runtime().control_lane().post([&] {
    leases_->apply(election);
    leases_->apply(bench_.change());
  });
  EXPECT_EQ(result(watching), "NOT_COORDINATOR");
  EXPECT_EQ(result(get("a")), "COORDINATOR_LOAD_IN_PROGRESS");
  bench_.node().speed().hanging_percent = 0;
  settle();
  EXPECT_EQ(result(get("a")), "1");
  EXPECT_EQ(result(get("t")), "none");
}

TEST_P(CoordinatorRuntimeTest, LoadingOutlastsAShortageOfFileDescriptors) {
  create(1);
  EXPECT_EQ(result(put("a", "1")), "stored");
  leases_.reset();
  bench_.restart(sim::Crash::kProcessKill);
  make_runtime();
  bench_.apply();
  bench_.node().disk().set_out_of_descriptors("no such path");
  runtime().control_lane().post([&] { leases_->apply(bench_.change()); });
  settle();
  EXPECT_EQ(result(get("a")), "COORDINATOR_LOAD_IN_PROGRESS");
  bench_.node().disk().clear_faults();
  settle();
  EXPECT_EQ(result(get("a")), "1");
}

TEST_P(CoordinatorRuntimeTest, DeadlinesWriteRecords) {
  create(1);
  ShardWrite many{.atomic = false, .replay = true};
  for (int i = 0; i < 450; ++i) many.records.push_back({std::to_string(i), "v"});
  EXPECT_EQ(result(write(many)), "stored");
  bench_.world().run_for(50s);
  EXPECT_EQ(result(put("7", "renewed")), "stored");
  EXPECT_EQ(result(get("449")), "v");
  bench_.world().run_for(11s);
  restart();
  settle();  // each read of the load is also verified in the pool
  EXPECT_EQ(result(get("449")), "none");
  EXPECT_EQ(result(get("7")), "renewed");
}

TEST_P(CoordinatorRuntimeTest, ARefusedWriteChangesNothing) {
  create(1);
  const std::string large(300, 'x');
  EXPECT_EQ(result(write({.records = {{"a", large}, {"b", large}}, .replay = true})), "UNKNOWN_SERVER_ERROR");
  EXPECT_EQ(result(get("a")), "none");
}

TEST_P(CoordinatorRuntimeTest, ALaterOperationOrClosingCompletesAKeptRequest) {
  create(3);
  const Pending first = watch("a");
  const Pending second = watch("b");
  put("a", "1");
  EXPECT_EQ(result(first), "1");
  bool closed = false;
  runtime().control_lane().post([&] { leases_->close([&] { closed = true; }); });
  bench_.wait([&] { return closed; });
  EXPECT_EQ(result(second), "NOT_COORDINATOR");
  bench_.change_topic("leases");
  apply();
  for (const char* key : {"a", "b", "c"}) EXPECT_EQ(result(get(key)), "NOT_COORDINATOR");
}

INSTANTIATE_TEST_SUITE_P(Seeds, CoordinatorRuntimeTest, testing::Values(1, 2, 3));

// The whole log is in the page cache, so it is read unchecked.
class HotTailLoadTest : public CoordinatorRuntimeTest {
 protected:
  HotTailLoadTest() : CoordinatorRuntimeTest(1, 0) {}

  // Writes offsets 0 to 5, flips a bit in the base offset of the second batch, and loads the shard again.
  void reload_with_flipped_offset(int bit) {
    create(1);
    for (const char* key : {"a", "b", "c", "d", "e", "f"}) ASSERT_EQ(result(put(key, "1")), "stored");
    const int64_t batch_bytes = bench_.partition("leases")->log().size() / 6;
    bench_.disk().flip_bit("/data/leases-0/" + offset_file_name(Offset(0), kLogSuffix), batch_bytes + 7, bit);
    bench_.change_topic("leases");
    apply();
    settle();
  }
};

TEST_F(HotTailLoadTest, AnOffsetRaisedBeyondTheLogEndDoesNotEndTheLoad) {
  reload_with_flipped_offset(6);
  EXPECT_EQ(result(get("c")), "COORDINATOR_LOAD_IN_PROGRESS");
  EXPECT_TRUE(bench_.partition("leases")->log().damage().contains(Offset(1)));
}

TEST_F(HotTailLoadTest, AnOffsetRaisedToTheLastOneDoesNotEndTheLoad) {
  reload_with_flipped_offset(2);
  EXPECT_EQ(result(get("c")), "COORDINATOR_LOAD_IN_PROGRESS");
  EXPECT_TRUE(bench_.partition("leases")->log().damage().contains(Offset(1)));
}

}  // namespace
}  // namespace moldau
