// The cluster's id in the metadata log, and the level of metadata.version that has a record for it. (KIP-1262)
#include <gtest/gtest.h>

#include "metadata/bootstrap_records.h"
#include "metadata/replay/image_replay.h"
#include "metadata/replay/image_writer.h"
#include "protocol/metadata/abort_transaction_record.h"
#include "protocol/metadata/begin_transaction_record.h"
#include "protocol/metadata/cluster_id_record.h"
#include "protocol/metadata/end_transaction_record.h"
#include "protocol/metadata/feature_level_record.h"
#include "protocol/metadata_record.h"

namespace moldau {
namespace {

class ClusterIdTest : public testing::Test {
 protected:
  template <class Record>
  Status replay(const Record& record) {
    RecordBuffer buffer;
    buffer.add(record, 0);
    return replay_.replay(buffer[0], {Offset(next_++), LeaderEpoch(3)});
  }
  Status level(int16_t level) {
    return replay(protocol::FeatureLevelRecord{.name = kMetadataVersionFeature, .feature_level = level});
  }
  Status id(std::string_view id) { return replay(protocol::ClusterIdRecord{.cluster_id = id}); }
  const std::optional<std::string>& known() const { return replay_.image().cluster_id(); }
  // The types of the records that a snapshot of the image has, in order.
  std::vector<int16_t> snapshot(ImageReplay* copy = nullptr) {
    std::vector<int16_t> types;
    write_image(replay_.image(), [&](const RecordBuffer& records) {
      for (size_t i = 0; i < records.size(); ++i) {
        const auto decoded = protocol::decode_metadata_record(records[i]);
        types.push_back(
            std::visit([]<class R>(const R&) { return static_cast<int16_t>(R::kType); }, decoded->record));
        if (copy) EXPECT_TRUE(copy->replay(records[i], {Offset(0), LeaderEpoch(0)}));
      }
    });
    return types;
  }

  ImageReplay replay_;
  int64_t next_ = 0;
};

TEST_F(ClusterIdTest, S29_the_record_is_number_1000_and_its_id_is_any_string) {
  RecordBuffer buffer;
  buffer.add(protocol::ClusterIdRecord{.cluster_id = "not a UUID"}, 0);
  EXPECT_EQ(as_text(buffer[0]), std::string_view("\1\xe8\7\0\x0bnot a UUID\0", 16));
  const auto decoded = protocol::decode_metadata_record(buffer[0]);
  ASSERT_TRUE(decoded);
  EXPECT_EQ(std::get<protocol::ClusterIdRecord>(decoded->record).cluster_id, "not a UUID");
  ASSERT_TRUE(level(kMoldauMetadataVersion));
  ASSERT_TRUE(id("not a UUID"));
  EXPECT_EQ(known(), "not a UUID");
}

TEST_F(ClusterIdTest, S30_only_our_own_level_has_it_and_levels_between_are_no_levels) {
  for (const MetadataVersion& row : metadata_versions())
    EXPECT_EQ(row.cluster_id, row.level == kMoldauMetadataVersion) << row.name;
  EXPECT_EQ(find_metadata_version(kMoldauMetadataVersion)->name, "moldau-1.0-IV0");
  EXPECT_EQ(find_metadata_version(std::string_view("moldau-1.0"))->level, 1000);
  EXPECT_EQ(find_metadata_version(std::string_view("4.4"))->level, 33);
  EXPECT_EQ(find_metadata_version(std::string_view("4.")), nullptr);
  for (const int16_t level : {34, 36, 999, 1001}) EXPECT_EQ(find_metadata_version(level), nullptr) << level;
  EXPECT_FALSE(same_metadata(33, 1000));
}

TEST_F(ClusterIdTest, S30_a_node_registers_with_kafkas_levels_and_says_apart_that_it_knows_ours) {
  const auto range = [](std::span<const SupportedFeature> features, std::string_view name) {
    for (const SupportedFeature& f : features)
      if (f.name == name) return std::pair(f.min_level, f.max_level);
    return std::pair(int16_t{-1}, int16_t{-1});
  };
  EXPECT_EQ(range(registered_features(), "metadata.version"), std::pair(int16_t{7}, int16_t{33}));
  EXPECT_EQ(range(registered_features(), "moldau.version"), std::pair(int16_t{0}, int16_t{10}));
  EXPECT_EQ(range(supported_features(), "metadata.version"), std::pair(int16_t{7}, int16_t{1000}));
  EXPECT_EQ(range(supported_features(), "moldau.version"), std::pair(int16_t{-1}, int16_t{-1}));
  EXPECT_EQ(registered_as("metadata.version", 33).name, "metadata.version");
  EXPECT_EQ(registered_as("metadata.version", 1000).name, "moldau.version");
}

TEST_F(ClusterIdTest, S35_below_the_level_the_record_is_a_fault) {
  ASSERT_TRUE(level(33));
  EXPECT_NE(id("a").error().message.find("metadata.version 4.4-IV2 does not support this record type"),
            std::string::npos);
  ImageReplay empty;
  RecordBuffer buffer;
  buffer.add(protocol::ClusterIdRecord{.cluster_id = "a"}, 0);
  EXPECT_FALSE(empty.replay(buffer[0], {Offset(0), LeaderEpoch(0)}));
}

TEST_F(ClusterIdTest, S35_a_second_one_is_the_same_or_a_fault) {
  ASSERT_TRUE(level(kMoldauMetadataVersion));
  ASSERT_TRUE(id("a"));
  EXPECT_TRUE(id("a"));
  const Status other = id("b");
  EXPECT_NE(other.error().message.find(
                "CLUSTER_ID_RECORD: the cluster id is a, but the record would change it to b"),
            std::string::npos)
      << other.error().message;
}

TEST_F(ClusterIdTest, S33_an_aborted_transaction_takes_its_id_along) {
  ASSERT_TRUE(replay(protocol::BeginTransactionRecord{}));
  ASSERT_TRUE(level(kMoldauMetadataVersion));
  ASSERT_TRUE(id("a"));
  ASSERT_TRUE(replay(protocol::AbortTransactionRecord{}));
  EXPECT_FALSE(known());
  EXPECT_TRUE(replay_.image().empty());
  ASSERT_TRUE(replay(protocol::BeginTransactionRecord{}));
  ASSERT_TRUE(level(kMoldauMetadataVersion));
  ASSERT_TRUE(id("b")) << "the next leader's own";
  ASSERT_TRUE(replay(protocol::EndTransactionRecord{}));
  const ImageChange change = replay_.take();
  EXPECT_EQ(change.image->cluster_id(), "b");
  EXPECT_TRUE(change.delta->cluster_id);
}

TEST_F(ClusterIdTest, S35_a_snapshot_has_it_behind_the_features_and_before_all_else) {
  ASSERT_TRUE(level(kMoldauMetadataVersion));
  ASSERT_TRUE(
      replay(protocol::FeatureLevelRecord{.name = kEligibleLeaderReplicasFeature, .feature_level = 1}));
  ASSERT_TRUE(id("a"));
  ImageReplay copy;
  EXPECT_EQ(snapshot(&copy), (std::vector<int16_t>{12, 12, kClusterIdRecordType}));
  EXPECT_TRUE(copy.image().same_content(replay_.image()));
  EXPECT_EQ(copy.image().cluster_id(), "a");
}

TEST_F(ClusterIdTest, S30_a_level_without_the_record_cant_write_it) {
  ASSERT_TRUE(level(kMoldauMetadataVersion));
  ASSERT_TRUE(id("a"));
  ASSERT_TRUE(level(33));  // no controller of ours would
  EXPECT_EQ(snapshot(), (std::vector<int16_t>{12}));
}

TEST_F(ClusterIdTest, an_image_that_differs_in_the_id_alone_differs) {
  ASSERT_TRUE(level(kMoldauMetadataVersion));
  const ImageChange before = replay_.take();
  ASSERT_TRUE(id("a"));
  EXPECT_FALSE(before.image->same_content(replay_.image()));
  EXPECT_TRUE(ClusterDelta::between(before.image, replay_.image()).cluster_id);
  EXPECT_FALSE(replay_.take().delta->empty());
}

// ---- formatting

std::vector<std::string> texts(const RecordBuffer& records) {
  std::vector<std::string> out;
  for (size_t i = 0; i < records.size(); ++i) {
    const auto decoded = protocol::decode_metadata_record(records[i]);
    if (const auto* f = std::get_if<protocol::FeatureLevelRecord>(&decoded->record))
      out.push_back(std::string(f->name) + "=" + std::to_string(f->feature_level));
    if (const auto* c = std::get_if<protocol::ClusterIdRecord>(&decoded->record))
      out.push_back("id " + std::string(c->cluster_id));
  }
  return out;
}

TEST(BootstrapRecords, S31_S36_the_id_is_among_them_only_where_the_level_has_it) {
  const std::string version(kMetadataVersionFeature), eligible(kEligibleLeaderReplicasFeature);
  using Texts = std::vector<std::string>;
  EXPECT_EQ(texts(*bootstrap_records({{version, 33}}, "a")),
            (Texts{"metadata.version=33", "eligible.leader.replicas.version=1", "group.version=1",
                   "share.version=2", "streams.version=1", "transaction.version=2"}));
  EXPECT_EQ(texts(*bootstrap_records({{version, 1000}}, "a")),
            (Texts{"metadata.version=1000", "eligible.leader.replicas.version=1", "group.version=1",
                   "quorum.acks.version=1", "share.version=2", "streams.version=1", "transaction.version=2",
                   "id a"}));
  EXPECT_EQ(texts(*bootstrap_records({{version, 1000}, {eligible, 0}}, "a")),
            (Texts{"metadata.version=1000", "group.version=1", "share.version=2", "streams.version=1",
                   "transaction.version=2", "id a"}));
  EXPECT_EQ(texts(*bootstrap_records({{version, 25}}, "a")),
            (Texts{"metadata.version=25", "group.version=1", "transaction.version=2"}))
      << "Kafka's clusters have eligible leader replicas by themselves from 4.1 on";
  EXPECT_EQ(texts(*bootstrap_records({{version, 28}, {eligible, 0}}, "a")),
            (Texts{"metadata.version=28", "group.version=1", "share.version=1", "transaction.version=2"}));
  EXPECT_EQ(texts(*bootstrap_records({{version, 21}}, "a")), (Texts{"metadata.version=21"}));
  RecordBuffer mixed = *bootstrap_records({{version, 1000}, {eligible, 0}}, "share.version");
  EXPECT_TRUE(remove_feature_level(mixed, kShareFeature));
  EXPECT_FALSE(remove_feature_level(mixed, kShareFeature));
  EXPECT_EQ(texts(mixed), (Texts{"metadata.version=1000", "group.version=1", "streams.version=1",
                                 "transaction.version=2", "id share.version"}));
  EXPECT_EQ(texts(default_bootstrap_records()),
            (Texts{"metadata.version=33", "eligible.leader.replicas.version=1", "group.version=1",
                   "share.version=2", "streams.version=1", "transaction.version=2"}));
  EXPECT_EQ(
      texts(unformatted_bootstrap_records()),
      (Texts{"metadata.version=1000", "eligible.leader.replicas.version=1", "group.version=1",
             "quorum.acks.version=1", "share.version=2", "streams.version=1", "transaction.version=2"}));
}

TEST(BootstrapRecords, S37_a_level_that_isnt_known_makes_none) {
  const std::string version(kMetadataVersionFeature), eligible(kEligibleLeaderReplicasFeature);
  for (const int16_t level : {0, 6, 34, 999, 1001}) {
    const auto records = bootstrap_records({{version, level}});
    ASSERT_FALSE(records) << level;
    EXPECT_NE(records.error().message.find("This release supports metadata.version 7 to 33 and 1000"),
              std::string::npos)
        << records.error().message;
  }
  EXPECT_EQ(bootstrap_records({{version, 20}, {eligible, 1}}).error().message,
            "eligible.leader.replicas.version=1 depends on metadata.version 4.0-IV1 or a later one, not on "
            "3.8-IV0");
}

}  // namespace
}  // namespace moldau
