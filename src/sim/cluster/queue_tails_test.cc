// One of the four topics of a queue loses its tail, at a point that the seed chooses. Jobs may be repeated, but none is skipped.
//
// Node 1 is the controller and has the other three topics. Brokers 2 and 3 have the one that loses.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <set>

#include "base/assert.h"
#include "base/testdata/environment.h"
#include "metadata/topic_names.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/produce.h"
#include "protocol/messages/share_fetch.h"
#include "protocol/messages/share_group_heartbeat.h"
#include "record/batch_builder.h"
#include "record/batch_walk.h"
#include "sim/clients/topic_requests.h"
#include "sim/cluster/node_process.h"
#include "sim/shares/queue_context.h"

namespace moldau::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::array kTopicsOfQueue{kQueueTopic, kQueueDeadLetterTopic, kShareGroupStateTopic,
                                    kConsumerOffsetsTopic};

class LosingQueue {
 public:
  LosingQueue(uint64_t seed, std::string_view loser, bool by_election)
      : world_({.seed = seed}), loser_(loser), by_election_(by_election) {
    if (test::number_in("MOLDAU_SEEDS", 0) == 1)
      world_.on_log([](SimNode& node, io::Level, std::string_view, std::string_view line) {
        fmt::print("{}: {}\n", node.name(), line);
      });
    for (const int id : {1, 2, 3}) add_node(id);
  }

  void run() {
    ASSERT_TRUE(retry([&] { return configure_group(); }));
    for (const std::string_view topic : kTopicsOfQueue)
      ASSERT_TRUE(retry([&] { return create(topic); })) << topic;
    work_until_loss();
    for (int64_t i = world_.faults().between(0, 12); i > 0; --i) produce();
    if (world_.faults().chance(30)) {
      world_.run_for(5s);
      world_.restart(world_.node(holder_), Crash::kProcessKill);
    }
    produce();
    const Values jobs = read(kQueueTopic);
    ASSERT_FALSE(jobs.empty());
    Values missing;
    retry([&] {
      if (join() && work() == ErrorCode::kUnknownServerError) reset_lost_state();
      // An unclean election gives up acknowledged letters like any other records.
      const Values letters =
          by_election_ && loser_ == kQueueDeadLetterTopic ? rejected_ : read(kQueueDeadLetterTopic);
      missing = jobs;
      std::erase_if(missing,
                    [&](const auto& job) { return accepted_.contains(job) || letters.contains(job); });
      return missing.empty();
    });
    EXPECT_EQ(missing, Values());
  }

 private:
  using Values = std::set<std::string>;

  void add_node(int id) {
    config::Properties properties = single_node_properties("n1");
    properties["node.id"] = std::to_string(id);
    properties["broker.heartbeat.interval.ms"] = "500";
    properties["broker.session.timeout.ms"] = "2000";
    properties["unclean.recovery.timeout.ms"] = "1000";
    properties["offsets.topic.num.partitions"] = properties["share.coordinator.state.topic.num.partitions"] =
        "1";
    if (id > 1) {
      properties["process.roles"] = "broker";
      properties["listeners"] = fmt::format("PLAINTEXT://n{}:9092", id);
    }
    world_.add_node(
        fmt::format("n{}", id),
        [properties](io::Runtime& runtime) { return std::make_unique<NodeProcess>(runtime, properties); },
        {.isolation = kIsolated});
  }

  // The group starts at the end of the log, so the first job follows its first fetch.
  void work_until_loss() {
    Prng& prng = world_.faults();
    const int64_t first_lost = prng.between(0, 4), steps = first_lost + prng.between(3, 10);
    for (int64_t step = 0; step < steps; ++step) {
      if (by_election_ && step == first_lost) {
        world_.crash(world_.node(3), Crash::kProcessKill);
        world_.run_for(4s);
      }
      if (step > 1) produce();
      EXPECT_TRUE(retry([&] { return join(); }));
      if (step == 1 || (step > 1 && prng.chance(70)))
        EXPECT_TRUE(retry([&] { return work() == ErrorCode::kNone; }));
    }
    world_.crash(world_.node(2), Crash::kPowerLoss);
    if (prng.chance(70))
      world_.restart(world_.node(1), Crash::kProcessKill);  // the leader forgets its window
    if (by_election_) holder_ = 3;
    world_.start(world_.node(holder_));
  }

  bool retry(const std::function<bool()>& attempt) {
    for (const Instant end = world_.now() + 150s; world_.now() < end; world_.run_for(500ms))
      if (attempt()) return true;
    return false;
  }

  // A share session needs its connection, so each node's stays open.
  template <class Request>
  std::optional<Reply<typename Request::Response>> call(std::string_view topic, const Request& request,
                                                        int16_t version) {
    const size_t id = topic == loser_ ? holder_ : 1;
    std::optional<Reply<typename Request::Response>> result;
    bool done = false;
    const auto send = [&](const std::shared_ptr<KafkaConnection>& connection) {
      connections_[id] = connection;
      done = !connection;
      if (connection)
        connection->call(request, version, [&](auto reply) { result = std::move(reply), done = true; });
    };
    client_.post([&] {
      if (connections_[id]) return send(connections_[id]);
      KafkaConnection::open(client_.runtime(), *client_.runtime().lanes().front(),
                            {world_.node(id).name(), 9092}, send);
    });
    const bool ended = world_.run_until([&] { return done; }, 200s);
    ASSERT(ended, "every request gets a response or loses its connection");
    if (!result) connections_.erase(id);
    return result;
  }

  bool configure_group() {
    protocol::IncrementalAlterConfigsRequest request;
    request.resources.push_back(
        {.resource_type = 32,
         .resource_name = kQueueGroup,
         .configs = {{.name = "errors.deadletterqueue.topic.name", .value = kQueueDeadLetterTopic},
                     {.name = "errors.deadletterqueue.copy.record.enable", .value = "true"}}});
    const auto reply = call("", request, 1);
    return reply && reply->message.responses.at(0).error_code == 0;
  }

  bool create(std::string_view name) {
    for (const size_t id : {2, 3})
      if (!world_.node(id).process<NodeProcess>().is_running()) return false;
    protocol::CreateTopicsRequest request;
    request.topics.push_back({.name = name, .num_partitions = -1, .replication_factor = -1});
    auto& topic = request.topics.back();
    topic.assignments.push_back({0, {name == loser_ ? 2 : 1}});
    if (name == loser_ && by_election_) topic.assignments[0].broker_ids.push_back(3);
    topic.configs.push_back({"unclean.leader.election.enable", "true"});
    if (name == kQueueDeadLetterTopic)
      topic.configs.push_back({"errors.deadletterqueue.group.enable", "true"});
    const auto reply = call("", request, 7);
    if (reply && name == kQueueTopic) topic_id_ = reply->message.topics.at(0).topic_id;
    return reply && reply->message.topics.at(0).error_code == 0;
  }

  void produce() {
    BatchBuilder builder({});
    builder.add(client_.runtime().clock().wall_ms(), std::nullopt, as_bytes(std::to_string(++produced_)));
    const std::string batch = builder.build();
    protocol::ProduceRequest request{.acks = -1, .timeout_ms = 10'000};
    request.topic_data.push_back(
        {.name = kQueueTopic, .partition_data = {{0, protocol::Records(as_bytes(batch))}}});
    EXPECT_TRUE(retry([&] {
      const auto reply = call(kQueueTopic, request, 9);
      return reply && reply->message.responses.at(0).partition_responses.at(0).error_code == 0;
    }));
  }

  Values read(std::string_view topic) {
    Values values;
    int64_t position = 0;
    EXPECT_TRUE(retry([&] {
      const auto reply = call(topic, read_committed_request(topic, 0, position, 1 << 20), 12);
      if (!reply || reply->message.responses.at(0).partitions.at(0).error_code != 0) return false;
      const auto& fetched = reply->message.responses[0].partitions[0];
      read_committed(fetched, records_, position, [&](const RecordView& record) {
        values.emplace(as_text(record.value.value_or(Bytes())));
      });
      return position >= fetched.high_watermark;
    }));
    return values;
  }

  bool join() {
    protocol::ShareGroupHeartbeatRequest request{kQueueGroup, "member", 0};
    request.subscribed_topic_names.emplace().push_back(kQueueTopic);
    const auto reply = call(kConsumerOffsetsTopic, request, 1);
    return reply && reply->message.assignment && !reply->message.assignment->topic_partitions.empty();
  }

  // One session, which fetches once and then acknowledges.
  ErrorCode work() {
    protocol::ShareFetchRequest request{.group_id = kQueueGroup,
                                        .member_id = "member",
                                        .max_wait_ms = 1000,
                                        .min_bytes = 1,
                                        .max_records = 100,
                                        .batch_size = 100};
    request.topics.push_back({topic_id_, {{.partition_index = 0}}});
    const auto reply = call(kQueueTopic, request, 1);
    if (!reply || reply->message.responses.empty()) return ErrorCode::kNetworkException;
    const auto& fetched = reply->message.responses[0].partitions.at(0);
    std::map<int64_t, std::string> jobs;
    BatchWalk walk(fetched.records.bytes());
    for (NextBatch next = walk.next(); next.whole(); next = walk.next())
      records_.for_each(next.header(), [&](const RecordView& record) {
        jobs[record.offset.value] = as_text(*record.value);
        return Visit::kNext;
      });
    for (const auto& range : fetched.acquired_records) {
      for (int64_t offset = range.first_offset; offset <= range.last_offset; ++offset) {
        const bool is_bad = std::stoi(jobs.at(offset)) % 3 == 0;
        (is_bad ? rejected_ : accepted_).insert(jobs.at(offset));
        request.topics[0].partitions[0].acknowledgement_batches.push_back(
            {offset,
             offset,
             {static_cast<int8_t>(is_bad ? AcknowledgeType::kReject : AcknowledgeType::kAccept)}});
      }
    }
    request.share_session_epoch = -1;
    call(kQueueTopic, request, 1);
    return error_in(&fetched);
  }

  // What the manual asks of the operator. Only an unclean election can take an initialization.
  void reset_lost_state() {
    ASSERT_TRUE(by_election_ && loser_ == kShareGroupStateTopic);
    protocol::DescribeShareGroupOffsetsRequest describe;
    describe.groups.push_back({kQueueGroup, std::nullopt});
    EXPECT_GT(call("", describe, 1).value().message.groups.at(0).topics.at(0).partitions.at(0).lag, 0);
    call("", protocol::ShareGroupHeartbeatRequest{kQueueGroup, "member", -1}, 1);
    call("", protocol::AlterShareGroupOffsetsRequest{kQueueGroup, {{kQueueTopic, {{0, 0}}}}}, 0);
  }

  SimWorld world_;
  SimNode& client_ = world_.add_node("client");  // first, so that a node's index is its id
  const std::string_view loser_;
  const bool by_election_;  // otherwise its only replica loses power
  size_t holder_ = 2;
  std::map<size_t, std::shared_ptr<KafkaConnection>> connections_;
  RecordReader records_;
  Uuid topic_id_;
  int produced_ = 0;
  Values accepted_, rejected_;
};

void expect_no_skipped_job(bool by_election) {
  const uint64_t first = test::number_in("MOLDAU_SEED", 0);
  for (uint64_t seed = first; seed < first + test::number_in("MOLDAU_SEEDS", 100); ++seed) {
    const std::string_view loser = kTopicsOfQueue[seed % kTopicsOfQueue.size()];
    SCOPED_TRACE(fmt::format("{}: MOLDAU_SEED={} MOLDAU_SEEDS=1", loser, seed));
    LosingQueue(seed, loser, by_election).run();
  }
}

TEST(QueueTails, APowerLossSkipsNoJob) {
  expect_no_skipped_job(false);
}

TEST(QueueTails, AnUncleanElectionSkipsNoJob) {
  expect_no_skipped_job(true);
}

}  // namespace
}  // namespace moldau::sim
