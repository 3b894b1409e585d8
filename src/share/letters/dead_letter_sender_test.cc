#include "share/letters/dead_letter_sender.h"

#include <gtest/gtest.h>

#include "api/test_image.h"
#include "api/test_ports.h"
#include "api/test_runtime.h"
#include "record/batch_builder.h"
#include "record/record_reader.h"

namespace moldau::share {
namespace {

class NoLetterPeers final : public ports::PeersPort {
 public:
  std::unique_ptr<ports::Peer> open(io::Lane&, const io::Endpoint&, ports::PeerOptions) override {
    ADD_FAILURE() << "this broker leads every partition";
    return nullptr;
  }
};

class DeadLetterSenderTest : public ::testing::Test {
 protected:
  using Letters = std::vector<std::string>;  // OFFSET=VALUE

  DeadLetterSenderTest() {
    cluster_.broker(1).topic("jobs", 1).topic("dlq.jobs", 2).topic("dlq.closed", 3);
    cluster_.config(ConfigType::kTopic, "dlq.jobs", kDeadLetterOptInKey, "true");
    images_.image = cluster_.config(ConfigType::kTopic, "dlq.jobs", "max.message.bytes", "1000").take();
  }

  void send(int64_t first, int64_t last, const std::string& topic = "dlq.jobs", int64_t step = 1) {
    ports::DeadLetters letters{.source = {"workers", {api::testing::topic_id(1), PartitionId(0)}},
                               .topic = topic,
                               .copy_record = true};
    for (int64_t offset = first; offset <= last; offset += step) letters.each.push_back({Offset(offset)});
    runtime_.run_on(0, [&] {
      sender_.send(*runtime_.lanes().front(), letters,
                   [this](Status status) { results_.push_back(std::move(status)); });
    });
  }
  static std::string batch_of(const std::map<int64_t, std::string>& values) {
    BatchBuilder builder({.codec = Codec::kLz4});
    for (const auto& [offset, value] : values)
      builder.add_at(Offset(offset), 0, std::nullopt, as_bytes(value));
    return builder.build();
  }
  void complete_read(const ports::FetchOutcome& outcome) {
    auto done = std::move(partitions_.fetches.at(reads_++).done);
    runtime_.run_on(0, [&] { done({outcome}); });
  }
  void read(const std::string& batch) { complete_read({.records = api::testing::range_of(batch)}); }
  Letters append(ErrorCode error = ErrorCode::kNone) {
    auto call = std::move(partitions_.appends.at(appends_++));
    EXPECT_EQ(call.request.acks, -1);
    EXPECT_LE(call.request.frame.size(), 1000U);
    Letters letters;
    RecordReader().for_each_stored(call.request.frame, [&](const RecordView& record) {
      for (const HeaderView& header : record.headers)
        if (header.key == "__dlq.errors.offset") letters.emplace_back(as_text(*header.value));
      letters.back().append("=").append(record.value ? as_text(*record.value).substr(0, 1) : "null");
      return Visit::kNext;
    });
    runtime_.run_on(0, [&] { call.done({{.error = error}}); });
    return letters;
  }

  api::testing::TestRuntime runtime_{1};
  api::testing::TestImage cluster_;
  api::testing::TestImages images_;
  api::testing::TestPartitions partitions_;
  api::testing::TestController controller_;
  NoLetterPeers peers_;
  config::Properties given_;
  DeadLetterSender sender_{
      {runtime_, partitions_, controller_, images_, peers_, given_, BrokerId(1), "PLAINTEXT"}};
  std::vector<Status> results_;
  size_t reads_ = 0, appends_ = 0;
};

TEST_F(DeadLetterSenderTest, CopiesWhatExistsAndFits) {
  const std::string batch =
      batch_of({{0, "x"}, {1, "a"}, {3, std::string(900, 'b')}, {4, std::string(600, 'c')}, {5, "y"}});
  send(1, 4);
  read(batch);
  EXPECT_EQ(append(), (Letters{"1=a", "2=null"}));
  read(batch);
  EXPECT_EQ(append(), (Letters{"3=b"}));  // compressed
  read(batch);
  EXPECT_TRUE(results_.empty());
  EXPECT_EQ(append(), (Letters{"4=c"}));
  EXPECT_TRUE(results_.at(0));
}

TEST_F(DeadLetterSenderTest, ShrinksABatchThatTheLeaderRefuses) {
  const std::string batch = batch_of({{0, "a"}, {1, "b"}});
  send(0, 1);
  read(batch);
  EXPECT_EQ(append(ErrorCode::kMessageTooLarge), (Letters{"0=a", "1=b"}));
  read(batch);
  EXPECT_EQ(append(ErrorCode::kMessageTooLarge), (Letters{"0=a"}));
  EXPECT_EQ(append(), (Letters{"0=null"}));
  read(batch);
  EXPECT_EQ(append(), (Letters{"1=b"}));
  EXPECT_TRUE(results_.at(0));
}

TEST_F(DeadLetterSenderTest, DeletedRecordsGetOnlyHeaders) {
  partitions_.offset_answer = [](const auto&) { return ports::OffsetAnswer{.offset = Offset(2)}; };
  send(0, 2);
  complete_read({.error = ErrorCode::kOffsetOutOfRange});
  EXPECT_EQ(append(), (Letters{"0=null", "1=null"}));
  read(batch_of({{2, "a"}}));
  EXPECT_EQ(append(), (Letters{"2=a"}));
}

TEST_F(DeadLetterSenderTest, RecordThatMayBecomeReadableIsNotOmitted) {
  send(0, 0);
  complete_read({.high_watermark = Offset(0)});
  EXPECT_EQ(results_.at(0).error().code, ErrorCode::kOffsetNotAvailable);
  std::string damaged = batch_of({{0, "a"}});
  ++damaged.back();
  send(0, 0);
  read(damaged);
  EXPECT_EQ(results_.at(1).error().code, ErrorCode::kCorruptMessage);
  EXPECT_TRUE(partitions_.appends.empty());
}

TEST_F(DeadLetterSenderTest, RefusalsSayWhatToChange) {
  for (const auto& [topic, advice] :
       std::map<std::string, std::string>{{"__consumer_offsets", "begins with __"},
                                          {"jobs", "name.prefix"},
                                          {"dlq.closed", "does not accept"},
                                          {"dlq.missing", "does not exist"}}) {
    send(0, 0, topic);
    ASSERT_FALSE(results_.back());
    EXPECT_NE(results_.back().error().message.find(advice), std::string::npos) << topic;
  }
  EXPECT_TRUE(partitions_.fetches.empty() && controller_.creations.empty());
}

TEST_F(DeadLetterSenderTest, QueuedAttemptsHoldNoRecordsAndDoNotWaitForEver) {
  for (int i = 0; i < 10; ++i) send(i, i);
  EXPECT_EQ(partitions_.fetches.size(), DeadLetterSender::kMaxAttemptsPerTopic);
  complete_read({.error = ErrorCode::kKafkaStorageError});
  EXPECT_EQ(partitions_.fetches.size(), DeadLetterSender::kMaxAttemptsPerTopic + 1);
  runtime_.advance(std::chrono::minutes(1));
  complete_read({.error = ErrorCode::kKafkaStorageError});
  EXPECT_EQ(results_.size(), 7U);
}

TEST_F(DeadLetterSenderTest, ClosingAbandonsAttempts) {
  send(0, 0);
  runtime_.run_on(0, [&] { sender_.close(); });
  read(batch_of({{0, "a"}}));
  EXPECT_TRUE(partitions_.appends.empty() && results_.empty());
}

TEST_F(DeadLetterSenderTest, ScatteredLettersShareOneRead) {
  send(0, 2, "dlq.jobs", 2);
  read(batch_of({{0, "a"}, {1, "b"}, {2, "c"}}));
  EXPECT_EQ(append(), (Letters{"0=a", "2=c"}));
  EXPECT_TRUE(results_.at(0));
}

TEST_F(DeadLetterSenderTest, ARecordThatIsTooLargeEvenCompressedGetsOnlyHeaders) {
  send(0, 1);
  read(batch_of({{0, std::string(1 << 20, 'a')}, {1, "b"}}));
  EXPECT_EQ(append(), (Letters{"0=null", "1=b"}));
}

}  // namespace
}  // namespace moldau::share
