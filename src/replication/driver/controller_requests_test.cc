// What a broker sends to the controller, with responses that come late, fail, or change nothing.
#include <deque>

#include "replication/driver/alter_partition_sender.h"
#include "replication/driver/directory_reports.h"
#include "replication/driver/testdata/broker_bench.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;

// A controller that responds only when the test says so.
class HeldController : public testing::Test, public ports::ControllerPort {
 public:
  void execute(ports::ControllerCommand command) override { held_.push_back(std::move(command)); }

 protected:
  void on_broker(io::Task task) {
    bench_.node().post(std::move(task));
    bench_.world().run_for(200ms);
  }
  template <class Request>
  const Request& oldest() {
    return held_.at(0).request.message.as<Request>();
  }
  template <class Response>
  void complete(Response response) {
    on_broker([&] {
      held_.at(0).complete(ports::to_any(ports::Kept<Response>{std::move(response), {}, {}}));
      held_.pop_front();
    });
  }

  test::BrokerBench bench_{1, 1};
  std::deque<ports::ControllerCommand> held_;
};

class DirectoryReporting : public HeldController {
 protected:
  void TearDown() override {
    on_broker([this] { reports_.reset(); });
  }
  // Returns the directory of the request's last report.
  Uuid respond(ErrorCode error) {
    protocol::AssignReplicasToDirsResponse response;
    for (const auto& directory : oldest<protocol::AssignReplicasToDirsRequest>().directories) {
      response.directories.emplace_back().id = directory.id;
      auto& topic = response.directories.back().topics.emplace_back();
      topic.topic_id = id_.topic_id;
      for (const auto& [index] : directory.topics.at(0).partitions)
        topic.partitions.push_back({index, static_cast<int16_t>(error)});
    }
    const Uuid last = response.directories.back().id;
    complete(std::move(response));
    return last;
  }
  void report() {
    on_broker([this] { reports_->report(id_, disk_); });
  }
  bool sends_again() {
    return bench_.world().run_until([this] { return !held_.empty(); }, 11s);
  }

  const TopicPartition id_{{7, 7}, PartitionId(5000)};
  const Uuid disk_{8, 800};
  std::unique_ptr<DirectoryReports> reports_ = std::make_unique<DirectoryReports>(
      bench_.node().runtime(), *this, test::kSelf, [] { return BrokerEpoch(1); });
};

TEST_F(DirectoryReporting, AReportMadeDuringARequestIsSentAfterIt) {
  report();
  report();
  respond(ErrorCode::kNone);
  EXPECT_EQ(held_.size(), 1u);
}

TEST_F(DirectoryReporting, AReportIsRepeatedUntilTheMetadataHasIt) {
  report();
  for (int i = 0; i < 6; ++i) {
    EXPECT_EQ(respond(ErrorCode::kNone), disk_);
    EXPECT_TRUE(held_.empty());
    ASSERT_TRUE(sends_again());
  }
  on_broker([this] { reports_->forget(id_); });
  respond(ErrorCode::kNone);
  EXPECT_FALSE(sends_again());
}

TEST_F(DirectoryReporting, AReportOfADeletedTopicEnds) {
  report();
  respond(ErrorCode::kUnknownTopicId);
  EXPECT_FALSE(sends_again());
}

TEST_F(DirectoryReporting, RefusedReportsDoNotHoldUpALoss) {
  bool known = false;
  on_broker([&] {
    for (size_t i = 0; i < DirectoryReports::kMostInRequest; ++i)
      reports_->report({id_.topic_id, PartitionId(static_cast<int32_t>(i))}, disk_);
    reports_->report_lost({{id_, disk_}}, [&] { known = true; });
  });
  respond(ErrorCode::kUnknownServerError);
  EXPECT_FALSE(known);
  EXPECT_EQ(respond(ErrorCode::kNone), kLostDirectory);
  EXPECT_TRUE(known);
  EXPECT_EQ(respond(ErrorCode::kNone), disk_);
}

// The broker leads a and b. Their follower never fetches.
class IsrProposing : public HeldController {
 protected:
  void SetUp() override {
    for (const char* topic : {"a", "b"}) {
      bench_.host_topic(topic, 1, test::kSelf, BrokerId(2));
    }
    Partitions& partitions = bench_.process().partitions();
    sender_ = std::make_unique<AlterPartitionSender>(
        AlterPartitionSender::Parts{bench_.process().lane(), bench_.node().runtime().logger(), partitions,
                                    *this, test::kSelf, [] { return BrokerEpoch(1); }});
    partitions.lane(0).host()->propose = [this](const TopicPartition& id, IsrChange change) {
      sender_->submit(id, std::move(change));
    };
  }
  void TearDown() override {
    on_broker([this] { sender_.reset(); });
  }
  void shrink(const std::string& topic) {
    bench_.world().run_for(31s);
    on_broker([&] { bench_.partition(topic)->role().shrink_isr(); });
  }
  void refuse(ErrorCode error) {
    protocol::AlterPartitionResponse response;
    for (const auto& topic : oldest<protocol::AlterPartitionRequest>().topics) {
      response.topics.emplace_back().topic_id = topic.topic_id;
      response.topics.back().partitions.emplace_back().error_code = static_cast<int16_t>(error);
    }
    complete(std::move(response));
  }
  bool is_pending(const std::string& topic) {
    return bench_.partition(topic)->leader()->pending() != nullptr;
  }

  std::unique_ptr<AlterPartitionSender> sender_;
};

TEST_F(IsrProposing, ProposalsThatAResponseTriggersAllGetTheirResponse) {
  shrink("a");
  shrink("b");
  for (int i = 0; i < 2; ++i) {
    refuse(ErrorCode::kNotController);
    ASSERT_EQ(held_.size(), 1u);
  }
  refuse(ErrorCode::kIneligibleReplica);
  EXPECT_FALSE(is_pending("a"));
  EXPECT_FALSE(is_pending("b"));
}

TEST_F(IsrProposing, ATailThatCannotBeComparedIsNoProgress) {
  bench_.host_topic("t");
  bench_.change_topic("t");
  bench_.apply();
  bench_.produce_many("t", 2);
  bench_.delete_records("t", Offset(2));
  bench_.add_replica("t", BrokerId(2));
  bench_.apply();
  const auto counts = [this](int64_t log_start) {
    on_broker([&] {
      ports::FetchOutcome outcome{.readable_end = Offset(2)};
      bench_.partition("t")->role().on_follower_fetch(
          {.replica = ports::FetchingReplica{BrokerId(2)}},
          {.offset = Offset(2), .last_fetched_epoch = LeaderEpoch(0), .log_start = Offset(log_start)},
          outcome);
    });
    return bench_.partition("t")->leader()->followers().front().log_end == Offset(2);
  };
  EXPECT_FALSE(counts(0));
  EXPECT_TRUE(counts(2));
}

TEST_F(IsrProposing, ARefusalFromAnEarlierLeadershipDoesNotEndAProposal) {
  shrink("a");
  on_broker([this] {
    const auto partition = bench_.partition("a");
    LeaderTerm term = partition->leader()->term();
    term.epoch = LeaderEpoch(2);
    partition->follow(LeaderEpoch(1), BrokerId(2), Offset(0));
    partition->lead(std::move(term), Offset(0));
  });
  shrink("a");
  refuse(ErrorCode::kIneligibleReplica);
  EXPECT_TRUE(is_pending("a"));
  refuse(ErrorCode::kIneligibleReplica);
  EXPECT_FALSE(is_pending("a"));
}

}  // namespace
}  // namespace moldau
