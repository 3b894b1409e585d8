#include "log/tail_cache.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "log/testdata/log_fixture.h"

namespace moldau::test {
namespace {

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
}  // namespace moldau::test
