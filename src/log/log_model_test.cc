// Random operations, restarts and crashes against a reference that keeps batches in a list, by seed.
#include <gtest/gtest.h>

#include <array>
#include <random>
#include "log/testdata/log_node.h"
#include "record/record_reader.h"

namespace moldau {
namespace {

using sim::Loss;
using sim::Prng;
using sim::SimFileSystem;
using test::BatchSpec;
using test::bytes_of;
using test::Fixture;
using test::make_batch;
using test::Model;
using test::Node;
using test::read_now;
using test::Recomputed;
using test::stored_batches;
using test::StoredBatch;

// What a reader of the list would see.
class Reference {
 public:
  // `all` also has what retention took: transactions that began there may have ended later.
  Reference(const Node& node, std::vector<StoredBatch> batches, const std::vector<StoredBatch>& all)
      : log_(*node.log), batches_(std::move(batches)), all_(all), computed_(test::recompute(all)) {}

  std::vector<uint8_t> read(const ReadRequest& r) const {
    std::vector<uint8_t> out;
    const Offset bound = std::min(r.upper_bound, log_.log_end());
    if (r.offset >= bound) return out;
    size_t i = 0;
    while (i < batches_.size() && batches_[i].last < r.offset) ++i;
    const auto segment_of = [&](Offset offset) {
      Offset base(-1);
      for (const auto& s : log_.segments())
        if (s.base <= offset) base = s.base;
      return base;
    };
    for (const size_t first = i; i < batches_.size() && batches_[i].last < bound; ++i) {
      if (segment_of(batches_[i].base) != segment_of(batches_[first].base)) break;
      test::append_to(out, batches_[i].bytes);
    }
    size_t allowed = static_cast<size_t>(r.max_bytes);
    if (r.min_one_message && !out.empty()) allowed = std::max(allowed, BatchHeader(out.data()).size());
    out.resize(std::min(out.size(), allowed));
    return out;
  }

  std::optional<std::pair<WallMs, Offset>> find(WallMs timestamp) const {
    std::optional<std::pair<WallMs, Offset>> found;
    for (const StoredBatch& b : batches_) {
      const BatchHeader header(b.bytes.data());
      RecordReader().for_each(header, [&](const RecordView& record) {
        const bool counts = record.offset >= log_.log_start() &&
                            (timestamp == kMaxTimestamp ? !found || record.timestamp > found->first
                                                        : record.timestamp >= timestamp);
        if (counts) found = {record.timestamp, record.offset};
        return counts && timestamp != kMaxTimestamp ? Visit::kStop : Visit::kNext;
      });
      if (found && timestamp != kMaxTimestamp) break;
    }
    return found;
  }
  Offset stable(Offset high_watermark) const {
    Offset stable = high_watermark;
    std::map<int64_t, Offset> open;
    for (const StoredBatch& b : all_) {
      const BatchHeader header(b.bytes.data());
      if (!header.is_transactional()) continue;
      if (!header.is_control()) {
        open.try_emplace(header.producer_id().value, b.base);
      } else if (open.contains(header.producer_id().value)) {
        if (b.base >= high_watermark) stable = std::min(stable, open[header.producer_id().value]);
        open.erase(header.producer_id().value);
      }
    }
    for (const auto& [id, start] : open) stable = std::min(stable, start);
    return std::min(std::max(stable, log_.log_start()), high_watermark);
  }
  const Recomputed& computed() const { return computed_; }
  const std::vector<StoredBatch>& batches() const { return batches_; }

 private:
  const Log& log_;
  std::vector<StoredBatch> batches_;
  const std::vector<StoredBatch>& all_;
  Recomputed computed_;
};

void compare(Node& node, SimFileSystem& disk, const Model& model, Prng& prng) {
  SCOPED_TRACE("story: " + model.story);
  Log& log = *node.log;
  const Reference reference(node, stored_batches(disk, log), model.all);
  const auto front = std::find_if(model.all.begin(), model.all.end(), [&](const StoredBatch& b) {
    return b.base >= log.segments().front().base;
  });
  ASSERT_EQ(reference.batches(), std::vector<StoredBatch>(front, model.all.end()));
  ASSERT_EQ(log.log_end(), std::max(model.end(), log.log_start()));

  const auto span = static_cast<uint64_t>(log.log_end() - log.log_start());
  for (int i = 0; i < 12; ++i) {
    const ReadRequest request{.offset = log.log_start() + static_cast<int64_t>(prng.below(span + 1)),
                              .max_bytes = static_cast<int64_t>(prng.below(prng.chance(50) ? 200 : 5000)),
                              .min_one_message = prng.chance(50),
                              .upper_bound = log.log_start() + static_cast<int64_t>(prng.below(span + 5)),
                              .aborted_transactions = prng.chance(50)};
    auto read = read_now(log, request);
    ASSERT_TRUE(read) << read.error().message;
    const auto expected = reference.read(request);
    ASSERT_EQ(bytes_of(read->range), expected)
        << request.offset.value << " up to " << request.upper_bound.value;
    if (expected.empty() || !request.aborted_transactions) continue;
    // All transactions that touch the range; more only as far as the index can't tell.
    const Offset last = [&] {
      size_t at = 0;
      Offset end = request.offset;
      while (at + kBatchHeaderSize <= expected.size())
        end = BatchHeader(expected.data() + at).last_offset(), at += BatchHeader(expected.data() + at).size();
      return end;
    }();
    for (const AbortedTransaction& txn : reference.computed().aborted) {
      if (txn.last_offset < request.offset || txn.first_offset > last) continue;
      ASSERT_NE(std::find(read->aborted.begin(), read->aborted.end(), txn), read->aborted.end())
          << "txn " << txn.first_offset.value << "-" << txn.last_offset.value << " in a read from "
          << request.offset.value << " to " << last.value << ", listed " << read->aborted.size();
    }
    for (const AbortedTransaction& txn : read->aborted) {
      ASSERT_GE(txn.last_offset, request.offset);
    }
  }
  EXPECT_EQ(log.read({.offset = log.log_end() + 1, .upper_bound = log.log_end()}).error().code,
            ErrorCode::kOffsetOutOfRange);

  for (const WallMs timestamp :
       {WallMs{0}, kMaxTimestamp, node.now - static_cast<WallMs>(prng.below(500)), node.now + 100}) {
    auto search = log.prepare_timestamp_search(timestamp);
    search->run();
    ASSERT_TRUE(search->found()) << search->found().error().message;
    const auto expected = reference.find(timestamp);
    const auto& found = *search->found();
    ASSERT_EQ(found.has_value(), expected.has_value()) << timestamp;
    if (!expected) continue;
    ASSERT_EQ(found->timestamp, expected->first) << timestamp;
    ASSERT_EQ(found->offset, expected->second) << timestamp;
  }
  {
    // A restart forgets which markers weren't replicated, as in Kafka.
    const Offset lowest = std::max(node.loaded_end, log.log_start());
    const Offset high_watermark =
        std::min(log.log_end(), lowest + static_cast<int64_t>(prng.below(span + 1)));
    ASSERT_EQ(log.last_stable_offset(high_watermark), reference.stable(high_watermark));
  }
}

struct World {
  explicit World(uint64_t seed) : disk(seed, {.cold_percent = 20}) {
    EXPECT_TRUE(disk.create_directories(test::kRoot));
    EXPECT_TRUE(disk.sync_dir("/"));
  }
  SimFileSystem disk;
  Model model;
};

class LogModel : public ::testing::TestWithParam<int> {};

TEST_P(LogModel, AgreesWithAList) {
  const auto seed = static_cast<uint64_t>(GetParam());
  SCOPED_TRACE("seed " + std::to_string(seed));
  World world(seed);
  Prng prng(seed, "model");
  auto node = std::make_unique<Node>(world.disk, seed, &world.model);
  node->options.segment_jitter_ms = prng.chance(50) ? 100 : 0;
  node->options.segment_ms = prng.chance(50) ? 500 : 1 << 30;
  const LogOptions options = node->options;
  ASSERT_TRUE(node->start());
  const auto restart = [&](uint64_t round) {
    const WallMs now = node->now;
    node = std::make_unique<Node>(world.disk, seed * 1000 + round, &world.model);
    node->options = options, node->now = now;
    const auto started = node->start();
    ASSERT_TRUE(started) << started.error().message;
  };
  for (uint64_t round = 0; round < 12 && !HasFatalFailure(); ++round) {
    for (int i = 0; i < 25; ++i) {
      const auto done = node->step();
      ASSERT_TRUE(done) << done.error().message;
      if (i % 5 == 0) compare(*node, world.disk, world.model, prng);
      if (HasFatalFailure()) return;
    }
    world.model.story.clear();
    switch (prng.below(4)) {
      case 0:
        world.model.story += "STOP ";
        ASSERT_TRUE(node->stop());
        restart(round);
        break;
      case 1:
        world.model.story += "KILL ";
        world.disk.process_kill();
        restart(round);
        break;
      case 2: {
        world.model.story += "POWER LOSS ";
        world.disk.power_loss(prng.chance(50) ? Loss::kEverything : Loss::kSeeded);
        restart(round);
        if (HasFatalFailure()) return;
        node->check_recovered(false);
        // From here on what survived is the truth.
        const auto found = stored_batches(world.disk, *node->log);
        const Offset end = node->log->log_end();
        std::erase_if(world.model.all, [&](const StoredBatch& b) { return b.last >= end; });
        if (node->lines.contains("restarts empty")) world.model.all.clear();
        if (world.model.all.empty()) world.model.first_base = end;
        world.model.maybe.reset();
        world.model.front_low = world.model.front_high = node->log->segments().front().base;
        world.model.durable = Offset(0);
        break;
      }
      default: break;
    }
    compare(*node, world.disk, world.model, prng);
  }
}
INSTANTIATE_TEST_SUITE_P(Seeds, LogModel, ::testing::Range(1, 151));

// ---- the tail cache

struct TailCacheTest : testing::Test {
  TailCacheTest() {
    f.options.segment_bytes = 1 << 20;
    EXPECT_TRUE(f.open());
  }
  LogRead read_tail(Offset from, int64_t max_copied = 1 << 20) {
    return *read_now(*f.log, {.offset = from,
                              .max_bytes = 1 << 20,
                              .upper_bound = f.log->log_end(),
                              .tail_cache = &cache,
                              .max_copied = max_copied});
  }
  static std::vector<uint8_t> copy_in(const LogRead& read) {
    return {read.copy.data(), read.copy.data() + read.copy.size()};
  }

  TailCache cache{256 << 10};
  Fixture f;
};

TEST_F(TailCacheTest, UnreadLogCopiesNothing) {
  ASSERT_TRUE(f.append({}));
  EXPECT_FALSE(cache.allocated());
  EXPECT_TRUE(read_tail(Offset(0)).range.file);
}

TEST_F(TailCacheTest, ServesSeveralAppendsWithoutTheFile) {
  read_tail(Offset(0));
  ASSERT_TRUE(f.append({.fill = 'a'}));
  ASSERT_TRUE(f.append({.fill = 'b'}));
  const LogRead hit = read_tail(Offset(0));
  EXPECT_FALSE(hit.range.file);
  EXPECT_EQ(hit.range.length, f.log->size());
  const LogRead over_limit = read_tail(Offset(0), f.log->size() - 1);
  ASSERT_TRUE(over_limit.range.file);
  EXPECT_EQ(copy_in(hit), bytes_of(over_limit.range));
}

TEST_F(TailCacheTest, LargeAppendIsNotCopied) {
  read_tail(Offset(0));
  ASSERT_TRUE(f.append({.value_bytes = TailCache::kMaxAppend}));
  EXPECT_FALSE(cache.allocated());
  EXPECT_TRUE(read_tail(Offset(0)).range.file);
}

TEST_F(TailCacheTest, CopyingStopsWhenTheReaderLeaves) {
  read_tail(Offset(0));
  while (f.log->size() <= TailCache::kMaxRange) ASSERT_TRUE(f.append({.value_bytes = 1000}));
  EXPECT_TRUE(read_tail(f.log->log_end() - 1).range.file);
  ASSERT_TRUE(f.append({}));
  EXPECT_FALSE(read_tail(f.log->log_end() - 1).range.file);
}

TEST_F(TailCacheTest, TruncationDropsTheCachedBytes) {
  read_tail(Offset(0));
  ASSERT_TRUE(f.append({.fill = 'a'}));
  ASSERT_TRUE(f.detached([&](Log& log) { return log.truncate_to(Offset(0), f.now); }));
  read_tail(Offset(0));
  ASSERT_TRUE(f.append({.fill = 'b'}));
  EXPECT_EQ(copy_in(read_tail(Offset(0))), stored_batches(*f.disk, *f.log).at(0).bytes);
}

// Three logs share a ring that wraps often. Every read must equal the same read from the file.
TEST(TailCacheModel, ReadsEqualTheFile) {
  int hits = 0, misses = 0;
  for (uint32_t seed = 1; seed <= 6; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](int64_t n) { return static_cast<int64_t>(random() % static_cast<uint64_t>(n)); };
    TailCache cache(1500 + 777 * seed);
    std::array<Fixture, 3> logs;
    for (Fixture& f : logs) {
      f.options.segment_bytes = 4000;
      ASSERT_TRUE(f.open());
    }
    for (int step = 0; step < 1500; ++step) {
      Fixture& f = logs.at(static_cast<size_t>(below(3)));
      const Offset end = f.log->log_end();
      const Offset recent = std::max(f.log->log_start(), end - below(8));
      const BatchSpec spec{.base_offset = end.value,
                           .records = static_cast<int>(1 + below(3)),
                           .value_bytes = static_cast<size_t>(below(20) == 0 ? 600 : 10 * below(3)),
                           .leader_epoch = 1,
                           .fill = static_cast<char>('a' + below(26))};
      const int64_t action = below(200);
      if (action < 45) {
        ASSERT_TRUE(f.append(spec));
      } else if (action < 90) {
        ASSERT_TRUE(f.follow(make_batch(spec)));
      } else if (action < 93) {
        ASSERT_TRUE(f.detached([&](Log& log) { return log.truncate_to(recent, f.now); }));
      } else if (action < 94) {
        ASSERT_TRUE(f.detached([&](Log& log) { return log.truncate_fully_and_start_at(recent, f.now); }));
      } else if (action < 97) {
        ASSERT_TRUE(f.log->roll(f.now));
      } else {
        ReadRequest request{.offset = recent,
                            .max_bytes = below(2) == 0 ? below(400) : 1 << 20,
                            .min_one_message = below(2) == 0,
                            .upper_bound = std::max(recent, end - below(3))};
        const auto from_file = read_now(*f.log, request);
        request.tail_cache = &cache;
        request.max_copied = 1 << 20;
        const auto read = read_now(*f.log, request);
        ASSERT_TRUE(from_file && read);
        ASSERT_EQ(read->range.length, from_file->range.length);
        ASSERT_EQ(read->first_batch_bytes, from_file->first_batch_bytes);
        if (read->range.length == 0) continue;
        ++(read->range.file ? misses : hits);
        if (read->range.file) continue;
        ASSERT_TRUE(equal(read->copy, bytes_of(from_file->range))) << "seed " << seed << ", step " << step;
      }
    }
  }
  EXPECT_GT(hits, 500);
  EXPECT_GT(misses, 100);
}

}  // namespace
}  // namespace moldau
