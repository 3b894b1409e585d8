// Small produce requests that arrive together have the outcomes that they would have one by one.
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "replication/driver/testdata/broker_bench.h"

namespace moldau {
namespace {

using test::BrokerBench;

struct Sent {
  std::string topic = "t";
  int32_t sequence = -1;  // -1: not idempotent
  size_t bytes = 10;
  bool corrupt = false;
};

ports::AppendRequest request_of(BrokerBench& b, const Sent& sent) {
  BatchOptions options;
  if (sent.sequence >= 0) {
    options.producer_id = ProducerId(7);
    options.producer_epoch = ProducerEpoch(0);
    options.base_sequence = sent.sequence;
  }
  BatchBuilder batch(options);
  batch.add(b.node().runtime().clock().wall_ms(), std::nullopt, as_bytes(std::string(sent.bytes, 'v')));
  ports::AppendRequest request{.frame = Buffer::copy_of(as_bytes(batch.build())), .produce_version = 9};
  if (sent.corrupt) request.frame.span().back() ^= 1U;
  request.parts.push_back({b.id(sent.topic), 0, request.frame.size()});
  return request;
}

using Offsets = std::vector<int64_t>;

// Stands for an error among Offsets.
int64_t refused(ErrorCode error) {
  return -static_cast<int64_t>(error);
}

// Sends all in one task of a data lane.
Offsets send_together(BrokerBench& b, const std::vector<Sent>& all) {
  Offsets offsets(all.size());
  size_t answered = 0;
  Partitions& partitions = b.process().partitions();
  io::Lane& lane = partitions.lane(0).lane();
  lane.post([&] {
    for (size_t i = 0; i < all.size(); ++i) {
      partitions.append(lane, request_of(b, all[i]), [&, i](std::vector<ports::AppendOutcome> outcomes) {
        const ports::AppendOutcome& outcome = outcomes.at(0);
        offsets[i] = outcome.error == ErrorCode::kNone ? outcome.base_offset.value : refused(outcome.error);
        ++answered;
      });
    }
  });
  b.wait([&] { return answered == all.size(); });
  return offsets;
}

// Each topic then has one record.
void add_topics(BrokerBench& b) {
  for (const char* topic : {"t", "other"}) {
    b.host_topic(topic);
    ASSERT_EQ(b.produce(topic), ErrorCode::kNone);
  }
}

TEST(BundledAppend, LargeAndSmallBatchesKeepTheirOrder) {
  for (uint64_t seed = 1; seed <= 4; ++seed) {
    BrokerBench b(seed);
    add_topics(b);
    EXPECT_EQ(send_together(b, {{}, {}, {.bytes = 40'000}, {}, {.topic = "other"}, {}, {}}),
              (Offsets{1, 2, 3, 4, 1, 5, 6}));
  }
}

TEST(BundledAppend, BatchesBeyondOneWriteGoIntoTheNext) {
  BrokerBench b(1);
  add_topics(b);
  const Sent large{.bytes = 30'000};
  EXPECT_EQ(send_together(b, {{}, large, large, {}, large, large, large, large}),
            (Offsets{1, 2, 3, 4, 5, 6, 7, 8}));
}

TEST(BundledAppend, CorruptBatchFailsAlone) {
  BrokerBench b(1);
  add_topics(b);
  EXPECT_EQ(send_together(b, {{}, {.corrupt = true}, {}}),
            (Offsets{1, refused(ErrorCode::kCorruptMessage), 2}));
}

TEST(BundledAppend, SequencesAreCheckedWithinABundle) {
  BrokerBench b(1);
  add_topics(b);
  const int64_t gap = refused(ErrorCode::kOutOfOrderSequenceNumber);
  EXPECT_EQ(send_together(b, {{.sequence = 0}, {.sequence = 5}}), (Offsets{1, gap})) << "a new producer";
  EXPECT_EQ(send_together(b, {{.sequence = 1}, {.sequence = 2}}), (Offsets{2, 3}));
  EXPECT_EQ(send_together(b, {{.sequence = 3}, {.sequence = 1}, {.sequence = 3}}), (Offsets{4, 2, 4}));
  EXPECT_EQ(send_together(b, {{.sequence = 4}, {.sequence = 6}}), (Offsets{5, gap}));
}

TEST(BundledAppend, EachDoubtAboutProducersHoldsTheirBatchesForAWhile) {
  BrokerBench b(1);
  add_topics(b);
  LogDamage& damage = b.partition("t")->log().damage();
  damage.set_listener([] {});  // no repair
  for (int32_t next = 0; next < 6; next += 3) {
    damage.set_lacks_first_snapshot(true);
    damage.add_stale_producer_state({});
    EXPECT_EQ(send_together(b, {{.sequence = next}}), Offsets{refused(ErrorCode::kNotEnoughReplicas)});
    b.world().run_for(std::chrono::seconds(11));
    EXPECT_EQ(send_together(b, {{.sequence = next}}), Offsets{next + 1});
    damage.clear_stale_producer_state();
    EXPECT_EQ(send_together(b, {{.sequence = next + 1}, {.sequence = next + 2}}),
              (Offsets{next + 2, next + 3}));
  }
}

TEST(BundledAppend, SegmentsRollBetweenBundles) {
  BrokerBench b(1);
  b.options.log.segment_bytes = 4096;
  add_topics(b);
  for (int64_t next = 1; next < 200; next += 3)
    ASSERT_EQ(send_together(b, {{}, {}, {}}), (Offsets{next, next + 1, next + 2}));
}

}  // namespace
}  // namespace moldau
