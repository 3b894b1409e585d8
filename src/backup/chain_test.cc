#include "backup/chain.h"

#include <gtest/gtest.h>

#include "record/batch_builder.h"

namespace moldau::backup {
namespace {

constexpr int64_t kPlain = mirror::Synced::kNotCompacted;

std::string batch_at(int64_t offset, std::string_view value) {
  BatchBuilder builder({.base_offset = Offset(offset), .leader_epoch = LeaderEpoch(0)});
  builder.add(1, as_bytes("key"), as_bytes(value));
  return builder.build();
}

Chain::Taken take(Chain& chain, const std::string& batches, int64_t delete_retention_ms = kPlain,
                  WallMs now_ms = 0) {
  return chain.take({Offset(0), Offset(100)}, Buffer::copy_of(as_bytes(batches)), delete_retention_ms, now_ms)
      .value();
}

Chain interrupted_chain() {
  Chain chain = Chain().successor(1, Offset(0));
  take(chain, batch_at(0, "a") + batch_at(1, "b"));
  chain.on_level(0);
  chain.is_confirmed = false;
  return chain;
}

TEST(BackupChain, ContinuesOnlyAfterItsLastBatchWasCompared) {
  Chain chain = interrupted_chain();
  EXPECT_EQ(chain.fetch_offset(), Offset(1));
  EXPECT_EQ(take(chain, batch_at(1, "b") + batch_at(2, "c")).batches.size(), batch_at(2, "c").size());
  EXPECT_EQ(chain.fetch_offset(), Offset(3));
}

TEST(BackupChain, BreaksIfTheSourceHasAnotherBatchOrAShorterLog) {
  Chain chain = interrupted_chain();
  EXPECT_FALSE(take(chain, batch_at(1, "other") + batch_at(2, "c")).broken.empty());
  EXPECT_FALSE(chain.on_offsets(Offset(0), Offset(1)).empty());
  EXPECT_EQ(chain.end, Offset(2));
}

TEST(BackupChain, CountsTheOffsetsThatRetentionHasTaken) {
  Chain chain = interrupted_chain();
  EXPECT_TRUE(chain.on_offsets(Offset(2), Offset(9)).empty());
  EXPECT_FALSE(chain.on_offsets(Offset(5), Offset(9)).empty());
  EXPECT_EQ(chain.successor(2, Offset(5)).skipped, 3);
}

TEST(BackupChain, TakesNoGapThatMayHaveHeldATombstone) {
  const std::string compacted = batch_at(1, "b") + batch_at(7, "c");
  Chain late = interrupted_chain(), early = interrupted_chain();
  EXPECT_FALSE(take(late, compacted, 1000, 1001).broken.empty());
  EXPECT_TRUE(take(early, compacted, 1000, 999).broken.empty());
  EXPECT_EQ(early.whole_from, Offset(100));
}

}  // namespace
}  // namespace moldau::backup
