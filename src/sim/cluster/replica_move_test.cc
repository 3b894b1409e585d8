// A replica moves from /one to /two under a whole node, while a client produces.
#include <gtest/gtest.h>

#include <map>
#include <regex>

#include "io/lifetime.h"
#include "log/state/checkpoint_files.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_log_dirs.h"
#include "protocol/messages/produce.h"
#include "raft/metadata/metadata_follower.h"
#include "record/batch_builder.h"
#include "replication/partition/partitions.h"
#include "sim/clients/kafka_connection.h"
#include "sim/cluster/node_process.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

class MoveWorld {
 public:
  explicit MoveWorld(uint64_t seed, const config::Properties& more = {}) : world({.seed = seed}) {
    node = &world.add_node("broker",
                           [more](io::Runtime& runtime) {
                             auto properties = single_node_properties("broker");
                             properties["log.dirs"] = "/one,/two,/three";
                             properties["metadata.log.dir"] = "/meta";
                             properties["broker.heartbeat.interval.ms"] = "500";
                             properties["log.segment.delete.delay.ms"] = "100";
                             properties["log.initial.task.delay.ms"] = "100";
                             properties["log.retention.check.interval.ms"] = "100";
                             properties["log.cleaner.backoff.ms"] = "50";
                             for (const auto& [key, value] : more) properties[key] = value;
                             return std::make_unique<NodeProcess>(runtime, std::move(properties));
                           },
                           {.isolation = kIsolated});
    client_ = &world.add_node("client");
    wait_until_running();
  }

  NodeProcess& process() const { return node->process<NodeProcess>(); }
  void wait_until_running() {
    ASSERT_TRUE(world.run_until([&] { return process().is_running(); }, 60s));
  }
  void restart(Crash how) {
    world.crash(*node, how);
    world.start(*node);
    wait_until_running();
  }

  // Topic t, with `records` records in /one. Each is synced before it is acknowledged.
  void create(int records, const std::map<std::string, std::string>& configs = {}) {
    protocol::CreateTopicsRequest request;
    request.timeout_ms = 30000;
    auto& topic = request.topics.emplace_back();
    topic.name = "t";
    topic.num_partitions = 1;
    topic.replication_factor = 1;
    topic.configs = {{"flush.messages", "1"}, {"internal.segment.bytes", "2000"}};
    for (const auto& [key, value] : configs) topic.configs.push_back({key, value});
    const auto reply = call(request, 7);
    ASSERT_TRUE(reply && reply->message.topics[0].error_code == 0);
    ASSERT_TRUE(world.run_until([&] { return partition() && partition()->leads(); }, 10s));
    world.run_for(100ms);
    produce(records);
  }
  void produce(int records) {
    const size_t wanted = acked.size() + static_cast<size_t>(records);
    start_load(0ms);
    EXPECT_TRUE(world.run_until([&] { return acked.size() >= wanted; }, 60s));
    stop_load();
  }
  void start_load(Duration interval) {
    interval_ = interval;
    loading_ = true;
    connect([this](const std::shared_ptr<KafkaConnection>& connection) { send(connection); });
  }
  void stop_load() {
    loading_ = false;
    world.run_for(200ms);
  }

  ErrorCode move(const std::string& path, const std::string& topic = "t", int32_t index = 0) {
    protocol::AlterReplicaLogDirsRequest request;
    request.dirs.push_back({path, {{topic, {index}}}});
    const auto reply = call(request, 2);
    if (!reply) return ErrorCode::kNetworkException;
    return static_cast<ErrorCode>(reply->message.results.at(0).partitions.at(0).error_code);
  }
  bool is_in(const std::string& root) const {
    const auto found = partition();
    return found && !found->paused() && found->log().directory() == root + "/t-0";
  }
  bool wait_until_in(const std::string& root) {
    return world.run_until([&] { return is_in(root); }, 120s);
  }
  // The directories of the partition, as "/two/t-0-future".
  std::vector<std::string> directories() const {
    static const std::regex kId(R"(\.[0-9a-f]{32})");
    std::vector<std::string> found;
    for (const std::string root : {"/one", "/two", "/three"})
      for (const auto& entry : node->disk().list(root).value_or(std::vector<io::DirectoryEntry>()))
        if (entry.name.starts_with("t-0"))
          found.push_back(root + "/" + std::regex_replace(entry.name, kId, ""));
    return found;
  }
  void expect_only(const std::string& root) {
    world.run_for(2s);
    EXPECT_EQ(directories(), std::vector{root + "/t-0"});
    const ClusterImage& image = process().inside().follower->replay().image();
    const auto properties = parse_meta_properties(*node->disk().read_whole(root + "/meta.properties"));
    EXPECT_EQ(image.topic("t")->partition(PartitionId(0))->directory_of(BrokerId(1)),
              properties->directory_id);
  }
  // From `first` on.
  void expect_acked_records(Offset first = Offset(0)) {
    // A move that has resumed may be between its two renames, when the partition serves no reader.
    ASSERT_TRUE(world.run_until(
        [&] { return partition() && !node->disk().files_below(partition()->log().directory()).empty(); },
        10s));
    Log& log = partition()->log();
    for (auto at = acked.lower_bound(first); at != acked.end(); ++at) {
      const ReadRequest request{.offset = at->first, .min_one_message = true, .upper_bound = log.log_end()};
      auto read = log.read(request);
      while (read && read->cold) {
        read->cold->run();
        read = log.read(request, read->cold);
      }
      ASSERT_TRUE(read && read->range.length > 0) << "offset " << at->first.value;
      std::vector<uint8_t> bytes(static_cast<size_t>(read->range.length));
      ASSERT_TRUE(read->range.file->read_at(read->range.position, bytes));
      ASSERT_NE(as_text(bytes).find(at->second), std::string::npos) << "offset " << at->first.value;
    }
  }
  std::shared_ptr<Partition> partition() const {
    if (!node->running()) return nullptr;
    const server::NodeInside inside = process().inside();
    const TopicImage* topic = inside.follower ? inside.follower->replay().image().topic("t") : nullptr;
    if (!topic || !inside.partitions) return nullptr;
    const TopicPartition id{topic->id, PartitionId(0)};
    return inside.partitions->lane(inside.partitions->lane_of(id)).find(id);
  }

  template <class Request>
  std::optional<Reply<typename Request::Response>> call(const Request& request, int16_t version) {
    using Response = std::optional<Reply<typename Request::Response>>;
    std::optional<Response> response;
    io::Lifetime waiting;
    connect(waiting.guard([&](const std::shared_ptr<KafkaConnection>& connection) {
      if (!connection)
        response.emplace();
      else
        connection->call(request, version,
                         waiting.guard([&](Response reply) { response = std::move(reply); }));
    }));
    world.run_until([&] { return response.has_value() || !node->running(); }, 60s);
    waiting.end();
    return std::move(response).value_or(Response());
  }

  SimWorld world;
  SimNode* node = nullptr;
  std::map<Offset, std::string> acked;
  int refused = 0;

 private:
  void connect(std::function<void(const std::shared_ptr<KafkaConnection>&)> then) {
    client_->post([this, then = std::move(then)] {
      KafkaConnection::open(client_->runtime(), *client_->runtime().lanes().front(), {"broker", 9092},
                            [this, then](const std::shared_ptr<KafkaConnection>& connection) {
                              connections_.push_back(connection);
                              then(connection);
                            });
    });
  }
  void send(const std::shared_ptr<KafkaConnection>& connection) {
    if (!loading_ || !connection || !connection->open()) return;
    const std::string key = std::to_string(sent_ % 5);
    std::string value = "<" + std::to_string(sent_++) + ">" + std::string(300, 'v');
    BatchBuilder builder({});
    builder.add(client_->runtime().clock().wall_ms(), as_bytes(key), as_bytes(value));
    const std::string batch = builder.build();
    protocol::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 10000;
    auto& topic = request.topic_data.emplace_back();
    topic.name = "t";
    topic.partition_data.emplace_back().records = protocol::Records(as_bytes(batch));
    connection->call(
        request, 9, [this, weak = std::weak_ptr(connection), value = std::move(value)](auto reply) {
          if (!reply) return;
          const auto& outcome = reply->message.responses[0].partition_responses[0];
          if (outcome.error_code == 0)
            EXPECT_TRUE(acked.emplace(Offset(outcome.base_offset), value).second)
                << "an offset was given twice";
          else
            ++refused;
          world.after(interval_, [this, weak] { client_->post([this, weak] { send(weak.lock()); }); });
        });
  }

  SimNode* client_ = nullptr;
  std::vector<std::shared_ptr<KafkaConnection>> connections_;
  Duration interval_{};
  bool loading_ = false;
  int sent_ = 0;
};

const config::Properties kSlowMoves{{"replica.alter.log.dirs.io.max.bytes.per.second", "10000"}};

TEST(ReplicaMove, RefusesNoRecordAndSurvivesRestarts) {
  for (uint64_t seed = 1; seed <= 5; ++seed) {
    MoveWorld w(seed);
    w.create(20);
    w.start_load(0ms);
    for (const std::string root : {"/two", "/three", "/one", "/two"}) {
      ASSERT_EQ(w.move(root), ErrorCode::kNone);
      ASSERT_TRUE(w.wait_until_in(root));
    }
    w.stop_load();
    EXPECT_EQ(w.refused, 0);
    w.expect_only("/two");
    w.expect_acked_records();
    w.restart(Crash::kPowerLoss);
    w.expect_acked_records();
  }
}

TEST(ReplicaMove, LosesNothingInACrashAtAnyDiskCall) {
  for (const Crash how : {Crash::kProcessKill, Crash::kPowerLoss}) {
    int between_renames = 0;
    bool crashed = true;
    for (int64_t call = 1; crashed && !HasFailure(); ++call) {
      SCOPED_TRACE(call);
      MoveWorld w(7);
      w.create(8);
      w.start_load(40ms);
      w.world.crash_at_disk_call(*w.node, call, how);
      const auto moved = [&] { return !w.node->running() || w.is_in("/two"); };
      const bool acknowledged = w.move("/two") == ErrorCode::kNone;
      ASSERT_TRUE(w.world.run_until(moved, 60s));
      w.stop_load();
      crashed = !w.node->running();
      if (!crashed) break;
      between_renames += w.directories() == std::vector<std::string>{"/one/t-0-delete", "/two/t-0-future"};
      w.world.start(*w.node);
      w.wait_until_running();
      w.expect_acked_records();
      if (!acknowledged) ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
      ASSERT_TRUE(w.wait_until_in("/two"));
      w.expect_only("/two");
      w.produce(1);
      w.expect_acked_records();
    }
    EXPECT_GT(between_renames, 0);
  }
}

TEST(ReplicaMove, LosesNothingWhenEitherDiskFailsAtAnyCall) {
  for (const std::string failing : {"/one", "/two"}) {
    bool struck = true;
    for (int64_t call = 0; struck && !HasFailure(); ++call) {
      SCOPED_TRACE(failing + " " + std::to_string(call));
      MoveWorld w(7);
      w.create(8);
      int64_t calls = 0;
      w.node->disk().observe([&](DiskCall, const std::string& path) { calls += path.starts_with(failing); });
      w.node->disk().inject({.path_part = failing, .skip = call, .times = kSticky});
      w.start_load(40ms);
      w.move("/two");
      w.world.run_until([&] { return calls > call || w.is_in("/two"); }, 10s);
      struck = calls > call;
      w.stop_load();
      w.world.run_for(3s);
      // The controller knows whether the replica is online.
      const TopicImage& topic = *w.process().inside().follower->replay().image().topic("t");
      EXPECT_EQ(topic.partition(PartitionId(0))->has_leader(), w.partition() != nullptr);
      w.node->disk().clear_faults();
      w.restart(Crash::kProcessKill);
      ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
      ASSERT_TRUE(w.wait_until_in("/two"));
      w.expect_only("/two");
      w.produce(1);
      w.expect_acked_records();
    }
  }
}

TEST(ReplicaMove, RestartNeverLeavesTwoFutureDirectories) {
  MoveWorld w(1, kSlowMoves);
  w.create(150);
  ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
  w.world.after_each_event([&] { EXPECT_EQ(std::ranges::count(w.directories(), "/two/t-0-future"), 1); });
  w.restart(Crash::kPowerLoss);
  w.world.after_each_event({});
  ASSERT_TRUE(w.wait_until_in("/two"));
  w.expect_acked_records();
}

TEST(ReplicaMove, IsThrottledAndShowsItsLag) {
  MoveWorld w(1, kSlowMoves);
  w.create(150);
  const int64_t size = w.partition()->log().size();
  const Instant began = w.world.now();
  ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
  w.world.run_for(2s);
  protocol::DescribeLogDirsRequest all;
  all.topics = std::nullopt;
  const auto dirs = w.call(all, 4);
  const auto& current = dirs->message.results.at(0).topics.at(0).partitions.at(0);
  const auto& future = dirs->message.results.at(1).topics.at(0).partitions.at(0);
  EXPECT_FALSE(current.is_future_key);
  EXPECT_TRUE(future.is_future_key);
  EXPECT_NEAR(future.partition_size, 20000, 5000);
  EXPECT_NEAR(future.offset_lag,
              150 - 150.0 * static_cast<double>(future.partition_size) / static_cast<double>(size), 2);
  ASSERT_TRUE(w.wait_until_in("/two"));
  EXPECT_GT(w.world.now() - began, from_ms((size - 5000) / 10));
}

TEST(ReplicaMove, IsCancelledRedirectedAndDeleted) {
  MoveWorld w(1, kSlowMoves);
  w.create(150);
  ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
  w.world.run_for(1s);
  ASSERT_EQ(w.move("/one"), ErrorCode::kNone);
  w.expect_only("/one");
  ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
  ASSERT_EQ(w.move("/three"), ErrorCode::kNone);
  w.node->post([&] { w.process().stop(); });
  ASSERT_TRUE(w.world.run_until([&] { return w.process().has_stopped(); }, 60s));
  w.restart(Crash::kPowerLoss);
  ASSERT_TRUE(w.wait_until_in("/three"));
  w.expect_only("/three");
  w.expect_acked_records();
}

TEST(ReplicaMove, LeavesNothingOfATopicThatIsDeletedAtAnyMoment) {
  for (int delay_ms = 0; delay_ms < 130; ++delay_ms) {
    MoveWorld w(static_cast<uint64_t>(delay_ms) + 1);
    w.create(8);
    ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
    w.world.run_for(from_ms(delay_ms));
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = 30000;
    request.topic_names = {"t"};
    ASSERT_TRUE(w.call(request, 5));
    w.world.run_for(2s);
    ASSERT_EQ(w.directories(), std::vector<std::string>()) << delay_ms;
    EXPECT_EQ(w.move("/three"), ErrorCode::kUnknownTopicOrPartition);
    w.acked.clear();
    w.create(1);
    ASSERT_TRUE(w.is_in("/three")) << "the preferred directory";
    ASSERT_EQ(w.move("/one"), ErrorCode::kNone) << "no directory has failed";
  }
}

TEST(ReplicaMove, KeepsUpWithRetentionAndCompaction) {
  for (const std::string policy : {"delete", "compact"}) {
    MoveWorld w(3, kSlowMoves);
    w.create(
        60,
        {{"cleanup.policy", policy}, {"retention.bytes", "20000"}, {"min.cleanable.dirty.ratio", "0.01"}});
    w.start_load(60ms);
    for (const std::string root : {"/two", "/three", "/one"}) {
      ASSERT_EQ(w.move(root), ErrorCode::kNone);
      ASSERT_TRUE(w.wait_until_in(root));
      w.world.run_for(1s);
    }
    w.stop_load();
    w.expect_only("/one");
    w.restart(Crash::kPowerLoss);
    const Log& log = w.partition()->log();
    EXPECT_LT(log.size(), 25000);
    w.expect_acked_records(policy == "delete" ? log.log_start() : log.log_end() - 5);
  }
}

TEST(ReplicaMove, GivesUpOnAFullTargetAndLeavesAFullSource) {
  MoveWorld w(1);
  w.create(20);
  const auto full = io::IoError::Kind::kNoSpace;
  w.node->disk().inject(
      {.call = DiskCall::kWrite, .path_part = "/two", .skip = 4, .times = kSticky, .error = full});
  ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
  w.expect_only("/one");
  w.produce(1);
  w.node->disk().clear_faults();
  for (const DiskCall call : {DiskCall::kWrite, DiskCall::kRename})
    w.node->disk().inject({.call = call, .path_part = "/one", .times = kSticky, .error = full});
  ASSERT_EQ(w.move("/two"), ErrorCode::kNone);
  ASSERT_TRUE(w.wait_until_in("/two"));
  w.expect_only("/two");
  w.expect_acked_records();
}

TEST(StalledLogDirectory, HoldsUpNoOtherDirectory) {
  MoveWorld w(1, {{"replica.high.watermark.checkpoint.interval.ms", "500"}});
  w.create(1);
  const auto remove = [&w] {
    protocol::DeleteTopicsRequest request;
    request.timeout_ms = 30000;
    request.topic_names = {"t"};
    ASSERT_TRUE(w.call(request, 5));
  };
  const auto create_u = [&w] {
    protocol::CreateTopicsRequest request;
    request.timeout_ms = 30000;
    request.topics.push_back({.name = "u", .num_partitions = 1, .replication_factor = 1});
    ASSERT_TRUE(w.call(request, 7));
  };
  w.node->runtime().stall_disk({.directory = "/one", .until = w.world.now() + 60s, .pools_only = true});
  const Instant began = w.world.now();
  remove();
  w.move("/two", "u");
  create_u();
  const auto is_checkpointed = [&w] {
    const auto text = w.node->disk().read_whole("/two/replication-offset-checkpoint");
    return text && text->find("u 0") != std::string::npos;
  };
  ASSERT_TRUE(w.world.run_until(is_checkpointed, 20s));
  protocol::DeleteTopicsRequest request;
  request.timeout_ms = 30000;
  request.topic_names = {"u"};
  ASSERT_TRUE(w.call(request, 5));
  ASSERT_TRUE(
      w.world.run_until([&w] { return w.node->disk().tree().find("/u-0") == std::string::npos; }, 5s));
  EXPECT_LT(w.world.now() - began, 15s);

  // A new topic of the same name waits until the old directory is renamed.
  w.world.run_until([&] { return w.world.now() - began > 55s; }, 60s);
  w.acked.clear();
  w.create(1);
  EXPECT_GE(w.world.now() - began, 60s);
  w.expect_acked_records();
}

TEST(ReplicaMove, HasKafkasErrorCodes) {
  MoveWorld w(1);
  w.create(1);
  EXPECT_EQ(w.move("/one"), ErrorCode::kNone);
  EXPECT_EQ(w.move("/four"), ErrorCode::kLogDirNotFound);
  EXPECT_EQ(w.move("/two", "t", 1), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(w.move("/two", std::string(214, 'y')), ErrorCode::kInvalidTopicException);
  w.node->disk().inject({.path_part = "/three", .times = kSticky});
  EXPECT_EQ(w.move("/three"), ErrorCode::kKafkaStorageError);
  EXPECT_EQ(w.move("/two"), ErrorCode::kKafkaStorageError) << "while a directory is offline";
  w.produce(1);
}

}  // namespace
}  // namespace moldau::sim
