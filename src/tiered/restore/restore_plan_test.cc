#include "tiered/restore/restore_plan.h"

#include <gtest/gtest.h>

#include "log/state/checkpoint_files.h"
#include "log/state/producer_snapshot.h"
#include "tiered/object_layout.h"

namespace moldau::tiered {
namespace {

class RestorePlanTest : public testing::Test, public BucketReader {
 public:
  Result<Listing> list(const std::string& prefix) override {
    Listing listing;
    for (const auto& [key, content] : objects_)
      if (key.starts_with(prefix)) listing[key].size = std::ssize(content);
    return listing;
  }
  Result<std::vector<std::string>> list_folders(const std::string& prefix) override {
    std::vector<std::string> folders;
    for (const auto& [key, content] : objects_)
      if (key.starts_with(prefix)) folders.push_back(key.substr(0, key.find('/', prefix.size()) + 1));
    return folders;
  }
  Result<std::vector<std::string>> read(std::span<const Range> ranges) override {
    std::vector<std::string> contents;
    for (const Range& range : ranges)
      contents.push_back(objects_.at(range.key).substr(static_cast<size_t>(range.span.position),
                                                       static_cast<size_t>(range.span.size)));
    return contents;
  }

 protected:
  // Returns the key of the objects, without a suffix.
  std::string upload(int64_t first, int64_t last) {
    const RemoteSegment segment{.id = {5, objects_.size()},
                                .start_offset = Offset(first),
                                .end_offset = Offset(last),
                                .size_bytes = 3,
                                .epochs = epochs_between(epoch_history_, Offset(first), Offset(last))};
    const std::string snapshot = format_producer_snapshot(producers_),
                      epochs = format_leader_epochs(epoch_history_);
    std::string key = object_key("p/", name_, segment, ObjectKind::kLog);
    key.resize(key.rfind('.'));
    objects_[key + ".log"] = "log";
    objects_[key + ".indexes"] = snapshot + epochs;
    objects_[key + ".rsm-manifest"] =
        write_manifest(name_, segment, 100, {0, 0, std::ssize(snapshot), std::ssize(epochs), 0});
    return key;
  }
  void note(int32_t epoch, int64_t log_start) {
    objects_[leader_note_key("p/", name_, LeaderEpoch(epoch))] = format_leader_note(
        {LeaderEpoch(epoch), Offset(log_start), 4, 3, {{"segment.ms", "5"}}, epoch_history_});
  }
  const PartitionRestore& expect_range(int64_t start, int64_t end) {
    plan_ = plan_restore(*this, "p/", name_.topic, name_.id.topic_id).value();
    const PartitionRestore& partition = plan_.partitions.at(name_.id.partition);
    EXPECT_EQ(partition.start.value, start);
    EXPECT_EQ(partition.end.value, end);
    return partition;
  }

  NamedPartition name_{"t", {{1, 2}, PartitionId(1)}};
  std::vector<EpochEntry> epoch_history_{{LeaderEpoch(0), Offset(0)}};
  ProducerState producers_;
  std::map<std::string, std::string> objects_;
  RestorePlan plan_;
};

TEST_F(RestorePlanTest, FollowsTheNewestEpochHistoryEvenIfItIsShorter) {
  upload(0, 9);
  upload(10, 19);
  upload(20, 29);
  epoch_history_.push_back({LeaderEpoch(2), Offset(15)});
  upload(13, 17);
  const PartitionRestore& partition = expect_range(0, 18);
  EXPECT_EQ(partition.epochs, epoch_history_);
  EXPECT_EQ(partition.segments.size(), 3U);
  EXPECT_EQ(plan_.unused_segments, 1);
  EXPECT_EQ(plan_.highest_epoch.value, 2);
}

TEST_F(RestorePlanTest, StartsAfterTheLastGap) {
  upload(5, 9);
  const std::string broken = upload(10, 19);
  upload(20, 29);
  upload(40, 49);
  objects_.erase(broken + ".log");
  const std::vector<OffsetGap> gaps{{Offset(10), Offset(19)}, {Offset(30), Offset(39)}};
  EXPECT_EQ(expect_range(40, 50).gaps, gaps);
  EXPECT_EQ(plan_.damage.size(), 1U);
}

TEST_F(RestorePlanTest, EndsBeforeDamagedOrUnfinishedSegments) {
  upload(0, 9);
  objects_[upload(10, 19) + ".indexes"][3] ^= 1;
  objects_[upload(20, 29) + ".rsm-manifest"] = "";
  objects_.erase(upload(30, 39) + ".rsm-manifest");
  expect_range(0, 10);
  EXPECT_EQ(plan_.damage.size(), 2U);
}

TEST_F(RestorePlanTest, DeletedRecordsDoNotReturn) {
  upload(0, 9);
  upload(10, 19);
  note(9, 3);
  note(10, 12);
  EXPECT_EQ(expect_range(12, 20).epochs.front().start.value, 12);
  EXPECT_EQ(plan_.note->configs.at("segment.ms"), "5");
  EXPECT_EQ(plan_.highest_epoch.value, 10);
  note(10, 25);
  EXPECT_TRUE(expect_range(25, 25).segments.empty());
}

TEST_F(RestorePlanTest, TheNoteRevealsDiscardedAndMissingSegments) {
  upload(5, 9);
  upload(10, 19);
  epoch_history_.push_back({LeaderEpoch(2), Offset(15)});
  note(2, 0);
  const std::vector<OffsetGap> gaps{{Offset(0), Offset(4)}};
  EXPECT_EQ(expect_range(5, 10).gaps, gaps);
  EXPECT_EQ(plan_.unused_segments, 1);
}

TEST_F(RestorePlanTest, FindsOpenTransactionsAndTheHighestProducer) {
  producers_.restore(ProducerId(7), {.epoch = ProducerEpoch(3), .transaction_start = Offset(4)}, 0);
  producers_.restore(ProducerId(90), {.epoch = ProducerEpoch(0)}, 0);
  upload(0, 9);
  const std::vector<OpenTransaction> open{{ProducerId(7), Offset(4)}};
  EXPECT_EQ(expect_range(0, 10).open_transactions, open);
  EXPECT_EQ(plan_.highest_producer.value, 90);
}

TEST_F(RestorePlanTest, FindsOnlyTheIdsOfTheExactName) {
  upload(0, 9);
  name_.id.topic_id = {3, 4};
  note(0, 0);
  name_ = {"t-old", {{5, 6}, PartitionId(0)}};
  upload(0, 9);
  EXPECT_EQ(find_topic_ids(*this, "p/", "t").value(), (std::vector<Uuid>{{1, 2}, {3, 4}}));
}

TEST(RestoredConfigsTest, RetentionIsOffUnlessGivenAndTheLocalLimitStays) {
  const TopicSettings expected{{"remote.storage.enable", "true"},
                               {"retention.ms", "-1"},
                               {"local.retention.ms", "60"},
                               {"retention.bytes", "5"}};
  EXPECT_EQ(restored_configs({{"retention.ms", "60"}, {"retention.bytes", "9"}}, {{"retention.bytes", "5"}}),
            expected);
}

}  // namespace
}  // namespace moldau::tiered
