#include "log/damage/wrong_epochs.h"

#include <gtest/gtest.h>

#include "record/batch_builder.h"

namespace moldau {
namespace {

class WrongEpochsTest : public testing::Test {
 protected:
  WrongEpochsTest() {
    history_.assign(LeaderEpoch(3), Offset(0));
    history_.assign(LeaderEpoch(5), Offset(11));
  }

  static std::string batch(int64_t offset, int32_t epoch) {
    BatchBuilder builder({.base_offset = Offset(offset), .leader_epoch = LeaderEpoch(epoch)});
    builder.add(1, as_bytes("key"), as_bytes("value"));
    return builder.build();
  }

  LeaderEpochs history_;
  DamagedRange range_{.first = Offset(10), .end = Offset(12)};
  std::string intact_ = batch(10, 3) + batch(11, 5);
};

TEST_F(WrongEpochsTest, OnlyTheEpochsMayBeWrong) {
  int repaired = 0;
  for (size_t bit = 0; bit < intact_.size() * 8; ++bit) {
    std::string bytes = batch(10, 1000) + batch(11, 1000);
    bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
    const auto result = with_epochs_of(history_, range_, bytes, false);
    ASSERT_EQ(result.value_or(intact_), intact_) << "bit " << bit;
    repaired += result ? 1 : 0;
  }
  EXPECT_EQ(repaired, 2 * 32);
}

TEST_F(WrongEpochsTest, OnlyACompactedLogMayLackOffsets) {
  EXPECT_FALSE(with_epochs_of(history_, range_, batch(10, 1000), false));
  EXPECT_EQ(with_epochs_of(history_, range_, batch(11, 1000), true), batch(11, 5));
  EXPECT_FALSE(with_epochs_of(history_, range_, "", true));
}

TEST_F(WrongEpochsTest, NoEpochIsRaised) {
  EXPECT_FALSE(with_epochs_of(history_, range_, batch(10, 3) + batch(11, 3), false));
  EXPECT_FALSE(with_epochs_of({}, range_, intact_, false));
  history_.truncate_from_start(Offset(11));
  EXPECT_EQ(with_epochs_of(history_, range_, intact_, false), intact_);
}

}  // namespace
}  // namespace moldau
