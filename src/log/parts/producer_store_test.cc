#include "log/parts/producer_store.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "record/batch_builder.h"

namespace moldau {
namespace {

TEST(ReplayedProducers, AClockThatIsBehindDoesNotAgeThem) {
  ScannedBatch batch;
  batch.frame.magic = kMagic2;
  const BatchOptions options{
      .producer_id = ProducerId(1), .producer_epoch = ProducerEpoch(0), .base_sequence = 0};
  std::ranges::copy(empty_batch(options, Offset(0), 5000), std::begin(batch.header));
  ProducerState state;
  replay_batch(state, batch, 1000);
  state.remove_expired(5000, 100);
  EXPECT_TRUE(state.find(ProducerId(1)));
}

}  // namespace
}  // namespace moldau
