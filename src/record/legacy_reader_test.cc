#include "record/legacy_reader.h"

#include <gtest/gtest.h>

#include "record/fetched_batches.h"
#include "record/testdata/legacy_messages.h"

namespace moldau {
namespace {

using test::compressed_with;
using test::legacy_message;
using test::legacy_wrapper;
using test::PlainRecord;

struct LegacyReading : testing::Test {
  RecordFault read(const std::string& message) {
    records.clear();
    const auto keep = [&](const RecordView& record) {
      records.push_back(PlainRecord::of(record));
      return Visit::kNext;
    };
    return reader.for_each(as_bytes(message), keep).fault;
  }
  static std::string gzip_wrapper(int magic, int64_t offset, const std::string& inner) {
    return legacy_message(magic, {offset, std::nullopt, compressed_with(Codec::kGzip, inner), 9}, 1);
  }
  LegacyReader reader;
  std::vector<PlainRecord> records;
};

TEST_F(LegacyReading, WrappersKeepGapsAndLargeMessages) {
  for (const int magic : {0, 1})
    for (const Codec codec : {Codec::kGzip, Codec::kSnappy, Codec::kLz4}) {
      const WallMs time = magic == 1 ? 77 : -1;
      const std::vector<PlainRecord> written = {{100, "a", std::string(300000, 'v'), time},
                                                {104, std::nullopt, "", time},
                                                {109, "c", std::nullopt, time}};
      EXPECT_EQ(read(legacy_wrapper(magic, codec, written)), RecordFault::kNone);
      EXPECT_EQ(records, written) << "format " << magic << ", " << codec_name(codec);
    }
}

TEST_F(LegacyReading, OnlyFormat0MayHaveAWrongLz4HeaderChecksum) {
  std::string frame = compressed_with(Codec::kLz4, legacy_message(1, {0, "k", "v", 1}));
  frame[6] ^= 1;
  EXPECT_EQ(read(legacy_message(1, {5, std::nullopt, frame, 1}, 3)), RecordFault::kDamaged);
  EXPECT_EQ(read(legacy_message(0, {5, std::nullopt, frame}, 3)), RecordFault::kNone);
}

TEST_F(LegacyReading, InnerMessagesMayHaveTheOtherFormat) {
  EXPECT_EQ(read(gzip_wrapper(1, 8, legacy_message(0, {0, "a", "1"}) + legacy_message(1, {1, "b", "2", 9}))),
            RecordFault::kNone);
  EXPECT_EQ(records, (std::vector<PlainRecord>{{7, "a", "1", -1}, {8, "b", "2", 9}}));
}

TEST_F(LegacyReading, InvalidWrappersAreReported) {
  const std::string inner = legacy_message(1, {3, "k", "v", 9});
  EXPECT_EQ(read(gzip_wrapper(1, 2, inner)), RecordFault::kMalformed) << "offset below the inner one";
  EXPECT_EQ(read(gzip_wrapper(1, 5, "")), RecordFault::kCutOff);
  EXPECT_EQ(read(gzip_wrapper(1, 5, gzip_wrapper(1, 3, inner))), RecordFault::kMalformed) << "nested";
  EXPECT_EQ(read(legacy_message(1, {5, std::nullopt, std::nullopt, 9}, 1)), RecordFault::kCutOff);
  EXPECT_EQ(read(legacy_message(1, {5, std::nullopt, "no gzip here", 9}, 1)), RecordFault::kDamaged);
  EXPECT_EQ(read(legacy_wrapper(1, Codec::kZstd, {{5, "k", "v", 9}})), RecordFault::kUnknownCodec);
  std::string long_key = inner;
  long_key[26] = 0x7f;
  EXPECT_EQ(read(long_key), RecordFault::kMalformed);
  EXPECT_TRUE(records.empty());
}

TEST(FetchedLegacyMessages, AreVerifiedAndNeverPartOfTheMetadataLog) {
  const std::string first = legacy_message(0, {0, "a", "1"});
  std::string both = first + legacy_message(1, {1, "b", "2", 5});
  EXPECT_EQ(whole_batches(as_bytes(both))->size(), both.size());
  EXPECT_EQ(whole_batches(as_bytes(both).first(both.size() - 1))->size(), first.size());
  EXPECT_FALSE(whole_batches(as_bytes(both), LeaderEpoch(3)));
  both.back() ^= 1;
  EXPECT_EQ(whole_batches(as_bytes(both)).error().code, ErrorCode::kCorruptMessage);
}

}  // namespace
}  // namespace moldau
