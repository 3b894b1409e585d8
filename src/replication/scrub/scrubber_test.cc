#include "replication/scrub/scrubber.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "sim/sim_world.h"

namespace moldau {
namespace {

using namespace std::chrono_literals;

// Each log has `segments_` segments of `segment_bytes_`, with one offset each.
class ScrubberTest : public ::testing::Test, public ScrubbedLogs, public ports::MetadataScrubPort {
 protected:
  void start() {
    scrubber_.reset();
    world_.restart(node_, sim::Crash::kProcessKill);
    ASSERT_TRUE(node_.disk().create_directories("/data").has_value());
    scrubber_.emplace(Scrubber::Parts{node_.runtime(), *this, this, "/data"}, options_);
    on_lane([this] { scrubber_->start(); });
  }
  void on_lane(io::Task task) {
    node_.post(std::move(task));
    world_.run_for(10ms);
  }
  void reconfigure() {
    on_lane([this] { scrubber_->set_options(options_); });
  }
  bool completes(uint64_t passes, Duration within) {
    return world_.run_until([&] { return scrubber_->totals().passes == passes; }, within);
  }

  void list(const std::string& /*topic*/, std::move_only_function<void(Listing)> done) override {
    Listing listing;
    for (int32_t i = 0; i < logs_; ++i)
      listing.logs.push_back(
          {{{7, 7}, PartitionId(i)}, "t-" + std::to_string(i), segments_ * segment_bytes_});
    done(std::move(listing));
  }
  Cursor open(const TopicPartition& id, Offset from) override {
    return [this, log = id.partition.value, next = from](int64_t /*max_bytes*/, OnSlice done) mutable {
      if (log == stalled_log_) return stalled_.push_back(std::move(done));
      Slice slice{.next = next, .busy = true};
      if (log != busy_log_) {
        ++checks_[{log, next.value}];
        ++next;
        slice = {.bytes = segment_bytes_, .next = next, .finished = next.value == segments_};
      }
      node_.post([done = std::move(done), slice]() mutable { done(slice); });
    };
  }
  void scrub(int64_t /*max_bytes*/, std::move_only_function<void(Result<Step>)> done) override {
    ++metadata_checks_;
    node_.post([done = std::move(done)]() mutable { done(Step{0, true}); });
  }
  void rewind_scrub() override {}
  ports::DamageSample damage() const override { return {}; }

  sim::SimWorld world_{{}};
  sim::SimNode& node_ = world_.add_node("node");
  ScrubOptions options_;
  int32_t logs_ = 4, stalled_log_ = -1, busy_log_ = -1;
  int64_t segments_ = 100, segment_bytes_ = 1 << 20;
  int metadata_checks_ = 0;
  std::map<std::pair<int32_t, int64_t>, int> checks_;
  std::vector<OnSlice> stalled_;
  std::optional<Scrubber> scrubber_;
};

TEST_F(ScrubberTest, KeepsItsRateAndItsIntervalAcrossARestart) {
  start();
  EXPECT_FALSE(completes(1, Scrubber::kFirstPassDelay + 49s));
  EXPECT_TRUE(completes(1, 3s));
  EXPECT_EQ(checks_.size(), 400u);
  world_.run_for(1h);
  start();
  EXPECT_FALSE(completes(1, 22h));
  EXPECT_GT(scrubber_->completed_ms(), 0);
  EXPECT_EQ(metadata_checks_, 1);
  EXPECT_TRUE(completes(1, 61min));
}

TEST_F(ScrubberTest, ResumesAfterACrash) {
  start();
  ASSERT_TRUE(world_.run_until([this] { return checks_.size() == 250; }, 1h));
  start();
  ASSERT_TRUE(completes(1, 1min));
  EXPECT_EQ(checks_.size(), 400u);
  EXPECT_LE(std::ranges::count_if(checks_, [](const auto& entry) { return entry.second > 1; }), 10);
}

TEST_F(ScrubberTest, PacesEmptyLogsToo) {
  logs_ = 10'000;
  segments_ = 1;
  segment_bytes_ = 0;
  start();
  EXPECT_FALSE(completes(1, Scrubber::kFirstPassDelay + 5min));
  EXPECT_TRUE(completes(1, 1min));
}

TEST_F(ScrubberTest, NewOptionsApplyAtOnce) {
  options_.bytes_per_second = 1024;
  start();
  ASSERT_TRUE(world_.run_until([this] { return !checks_.empty(); }, 1h));
  options_ = {.enabled = false, .bytes_per_second = INT64_MAX, .interval_ms = INT64_MAX};
  reconfigure();
  world_.run_for(10s);
  EXPECT_EQ(checks_.size(), 1u);
  options_.enabled = true;
  reconfigure();
  EXPECT_TRUE(completes(1, 5s));
  EXPECT_FALSE(completes(2, 1000h));
}

TEST_F(ScrubberTest, ChecksTheMetadataLogAgainDuringALongPass) {
  options_.bytes_per_second = 1024;
  start();
  ASSERT_TRUE(completes(1, 120h));
  EXPECT_EQ(metadata_checks_, 5);
}

TEST_F(ScrubberTest, ARequestChecksEverythingAndTheBackgroundPassContinues) {
  start();
  ASSERT_TRUE(world_.run_until([this] { return checks_.size() == 250; }, 1h));
  on_lane([this] {
    EXPECT_TRUE(scrubber_->request("", 1).has_value());
    const int64_t id = scrubber_->requested().id;
    EXPECT_FALSE(scrubber_->request("t", 1).has_value());
    EXPECT_TRUE(scrubber_->request("", 400 << 20).has_value());
    EXPECT_EQ(scrubber_->requested().id, id);
  });
  ASSERT_TRUE(world_.run_until([this] { return scrubber_->requested().finished; }, 5s));
  EXPECT_EQ(scrubber_->requested().bytes, 400 << 20);
  ASSERT_TRUE(completes(1, 1min));
  for (const auto& entry : checks_) EXPECT_EQ(entry.second, 2);
}

TEST_F(ScrubberTest, CountsAStalledOrBusyLogAndGoesOn) {
  stalled_log_ = 0;
  busy_log_ = 2;
  start();
  ASSERT_TRUE(world_.run_until([this] { return !checks_.empty(); }, 1h));
  on_lane([this] { stalled_.at(0)(Slice{.finished = true}); });  // too late
  ASSERT_TRUE(completes(1, 1min));
  EXPECT_EQ(checks_.size(), 200u);
  EXPECT_EQ(scrubber_->totals().failures, 2u);
}

TEST(ScrubPositionTest, ADamagedFileIsIgnored) {
  const ScrubPosition position{1'700'000'000'000, -1, true, {{3, 4}, PartitionId(5)}, Offset(INT64_MAX)};
  const std::string text = position.format();
  EXPECT_EQ(ScrubPosition::parse(text), position);
  EXPECT_EQ(ScrubPosition::parse(ScrubPosition().format()), ScrubPosition());
  EXPECT_EQ(text.size(), ScrubPosition().format().size());
  for (size_t i = 0; i < text.size(); ++i) {
    std::string flipped = text;
    flipped[i] = static_cast<char>(flipped[i] ^ 1);
    EXPECT_FALSE(ScrubPosition::parse(flipped)) << i;
    EXPECT_FALSE(ScrubPosition::parse(text.substr(0, i))) << i;
  }
}

}  // namespace
}  // namespace moldau
