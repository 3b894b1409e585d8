#include "object_store/s3/driver/s3_store.h"

#include "object_store/s3/driver/s3_failure.h"
#include "object_store/testdata/store_fixture.h"
#include "sim/s3/s3_server.h"

namespace moldau::object_store {
namespace {

using enum sim::S3Fault;

class RotatingKeys final : public CredentialSource {
 public:
  void get(Done done) override { done(Credentials{"id", "secret", token}); }
  void invalidate() override { token = "renewed"; }

  std::string token = "simulated";  // the server's errors contain this word
};

class S3StoreTest : public StoreFixture {
 protected:
  S3StoreTest() {
    server_.bucket.min_part_bytes = 1;
    server_.delay = std::chrono::hours(2);
    reopen();
  }
  void reopen() {
    on_lane([this] {
      store_ =
          make_s3_store(options_, {node_.runtime(), lane(), node_.runtime().pool(), nullptr, keys_}).value();
    });
  }

  sim::S3Server server_{world_};
  config::StoreOptions options_{.bucket = "bucket", .endpoint = "http://s3:9000", .part_bytes = 1'200'000};
  std::shared_ptr<RotatingKeys> keys_ = std::make_shared<RotatingKeys>();
};

TEST_F(S3StoreTest, ReadsRanges) {
  check_ranges();
}

TEST_F(S3StoreTest, ListsInPages) {
  check_pages();
}

TEST_F(S3StoreTest, MovesFilesAtTheCallersPace) {
  check_slow_files();
}

TEST_F(S3StoreTest, AnUnfinishedPutLeavesNoObject) {
  check_unfinished_puts();
}

TEST_F(S3StoreTest, RetriesTransientFailures) {
  for (const auto fault : {kSlowDown, kServerError, kExpiredToken, kStall, kShortBody, kLostResponse}) {
    const std::string key = sim::kS3FaultNames[static_cast<size_t>(fault)];
    server_.next_faults = {kFlippedBit, fault, kNone, fault, kNone, fault, kNone, fault};
    ASSERT_TRUE(put({key, "content"})) << key;
    EXPECT_EQ(get({key}).value().bytes, "content");
    EXPECT_EQ(list_all({}), Names{key});
    EXPECT_TRUE(call(&ObjectStore::remove, key));
  }
  EXPECT_EQ(keys_->token, "renewed");
}

TEST_F(S3StoreTest, ReportsAStallFromTheFirstTimeoutToTheNextResponse) {
  server_.next_faults = {kStall, kStall};
  on_lane([this] { call_ = store_->get({"k"}, [](const auto& /*content*/) {}); });
  EXPECT_EQ(store_->stall(), "");
  world_.run_for(std::chrono::seconds(20));
  EXPECT_TRUE(store_->stall().starts_with("GET s3:9000/bucket/k"));
  world_.run_for(std::chrono::seconds(20));
  EXPECT_EQ(store_->stall(), "");
}

TEST_F(S3StoreTest, GivesUpAfterFourAttemptsOnNewConnectionsAndHidesCredentials) {
  server_.next_faults.assign(9, kServerError);
  const auto result = get({"k"});
  ASSERT_EQ(cause(result), Cause::kUnavailable);
  EXPECT_EQ(result.error().message, "GET s3:9000/bucket/k: status 500, InternalError: [hidden]");
  EXPECT_EQ(server_.requests, 4);
  EXPECT_EQ(server_.connections, 4);
  server_.stop(sim::Crash::kProcessKill);
  EXPECT_EQ(cause(get({"k"})), Cause::kUnreachable);
}

TEST_F(S3StoreTest, SlowsDownWhileThrottledAndGivesUpAfterTheCallTimeout) {
  ASSERT_TRUE(put({"k", "content"}));
  server_.next_faults.assign(6, kSlowDown);
  EXPECT_EQ(get({"k"}).value().bytes, "content");
  server_.next_faults.assign(1000, kSlowDown);
  server_.requests = 0;
  EXPECT_EQ(cause(get({"k"})), Cause::kUnavailable);
  EXPECT_LT(server_.requests, 30);
}

TEST_F(S3StoreTest, AnErrorInsideStatus200IsNoSuccess) {
  options_.part_bytes = 2;
  reopen();
  server_.next_faults = {kNone, kNone, kNone, kServerError, kServerError, kServerError, kServerError};
  EXPECT_EQ(cause(put({"k", "abc"})), Cause::kUnavailable);
  EXPECT_TRUE(server_.bucket.uploads.empty());
  server_.next_faults = {kSlowDown, kNone, kLostResponse, kNone, kNone, kServerError};
  EXPECT_TRUE(put({"k", "abc"}));
  EXPECT_EQ(server_.bucket.objects.at("k").bytes, "abc");
}

TEST_F(S3StoreTest, APutFailsIfItMayHaveBegunAnUnknownUpload) {
  server_.next_faults = {kLostResponse};
  EXPECT_FALSE(put({"k", numbers(1'300'000)}));
  EXPECT_EQ(uploads("k"), 1U);
}

TEST_F(S3StoreTest, ADownloadResumesUnlessTheObjectChanged) {
  std::string& object = server_.bucket.objects["k"].bytes = numbers(1'500'000);
  std::string range;
  bool grows = false;
  server_.on_request = [&](const sim::S3Request& request) {
    range = request.head.header("range").value();
    if (grows) object += "x";
    return range.starts_with("bytes=0-") ? kShortBody : kNone;
  };
  EXPECT_TRUE(get({"k"}).value().bytes == object);
  grows = true;
  EXPECT_EQ(cause(get({"k"})), Cause::kBadResponse);
}

TEST_F(S3StoreTest, AMissingBucketIsNotAMissingObject) {
  options_.bucket = "other";
  reopen();
  EXPECT_EQ(cause(get({"k"})), Cause::kNoBucket);
  EXPECT_EQ(cause(call(&ObjectStore::remove, "k")), Cause::kNoBucket);
  EXPECT_EQ(server_.requests, 2);
}

TEST_F(S3StoreTest, VirtualHostStyleMovesTheBucketIntoTheHost) {
  options_.path_style = false;
  options_.endpoint = "http://s3:80/";
  reopen();
  EXPECT_TRUE(get({"k"}).error().message.starts_with("GET bucket.s3/k: "));
  options_.endpoint = "http://127.0.0.1:1/base";
  reopen();
  EXPECT_TRUE(get({"k"}).error().message.starts_with("GET 127.0.0.1:1/base/bucket/k: "));
}

TEST_F(S3StoreTest, NamesTheCausesThatNoRetryMends) {
  for (const auto& [response, expected] :
       {std::pair{sim::s3_error(403, "SignatureDoesNotMatch"), Cause::kCredentials},
        {sim::s3_error(403, "RequestTimeTooSkewed"), Cause::kClock},
        {sim::s3_error(403, "AccessDenied"), Cause::kPermission},
        {sim::s3_error(404, "NoSuchUpload"), Cause::kRejected},
        {sim::s3_error(507, "XMinioStorageFull"), Cause::kNoSpace},
        {http::Response{301, "", "", {{"x-amz-bucket-region", "eu-west-1"}}}, Cause::kRegion},
        {http::Response{404, "text/html", "<html>a proxy</html>"}, Cause::kBadResponse}}) {
    const S3Failure failure = classify_failure(response, "us-east-1");
    EXPECT_EQ(failure.error.cause, expected) << failure.error.message;
    EXPECT_FALSE(failure.is_transient);
  }
}

}  // namespace
}  // namespace moldau::object_store
