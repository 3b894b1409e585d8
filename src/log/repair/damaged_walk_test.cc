#include "log/testdata/log_fixture.h"
#include "log/walk/segment_walk.h"
#include "record/batch_builder.h"

namespace moldau {
namespace {

// The positions of the batches that a walk accepts.
std::vector<int64_t> walked_batches(const std::vector<uint8_t>& bytes) {
  sim::SimFileSystem disk(1);
  EXPECT_TRUE(disk.replace("/segment", bytes));
  std::vector<int64_t> found;
  SegmentWalk walk({}, 0, std::ssize(bytes),
                   {.on_batch = [&](const ScannedBatch& batch) { found.push_back(batch.position); }});
  EXPECT_TRUE(walk.run(disk.open("/segment", io::OpenMode::kRead).value().get()));
  return found;
}

TEST(DamagedWalk, AWalkFindsABatchThatTheWrongLengthOfADamagedOneCovers) {
  std::vector<uint8_t> bytes = test::make_batch({.records = 3, .value_bytes = 400});
  const int64_t second = std::ssize(bytes);
  test::append_to(bytes, test::make_batch({.base_offset = 3}));
  store_be<int32_t>(bytes.data() + 8, static_cast<int32_t>(bytes.size() - kBatchOverhead));
  ++bytes[100];
  EXPECT_EQ(walked_batches(bytes), std::vector{second});
}

void expect_no_batch_in_a_value(Codec codec) {
  const std::vector<uint8_t> next = test::make_batch({.base_offset = 1});
  std::vector<uint8_t> bytes = test::make_batch({.value_bytes = 400});
  const int64_t second = std::ssize(bytes);
  std::ranges::copy(next, bytes.end() - 256);  // where a length ends that has lost one bit
  bytes[22] = static_cast<uint8_t>(codec);     // a codec stores incompressible bytes as they are
  store_be<uint32_t>(bytes.data() + 17, crc32c(Bytes(bytes).subspan(kCrcCoverageStart)));
  test::append_to(bytes, next);
  for (size_t bit = 0; bit < 800; ++bit) {
    std::vector<uint8_t> damaged = bytes;
    damaged[bit / 8] ^= static_cast<uint8_t>(1U << (bit % 8));
    for (const int64_t position : walked_batches(damaged))
      EXPECT_TRUE(position == 0 || position == second) << bit;
  }
}

TEST(DamagedWalk, NoFlippedBitTurnsAValueIntoABatch) {
  expect_no_batch_in_a_value(Codec::kNone);
  expect_no_batch_in_a_value(Codec::kLz4);
}

}  // namespace
}  // namespace moldau
