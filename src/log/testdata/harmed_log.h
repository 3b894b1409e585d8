// HarmedLog: a log with known batches, for tests that damage and repair it.
#pragma once
#include "log/repair/log_repair.h"
#include "log/repair/segment_check.h"
#include "log/testdata/log_fixture.h"

namespace moldau::test {

using OffsetSpans = std::vector<std::pair<int64_t, int64_t>>;

// 40 batches in four segments and three epochs. Producer 4 writes batches 3, 10, ...; 6, 20 and 34 commit, 13 and 27 abort.
struct HarmedLog : Fixture {
  explicit HarmedLog(bool flushed = true, int segment_batches = 10) {
    options.segment_bytes = 1 << 20;
    EXPECT_TRUE(open(Offset(0), true));
    for (int i = 0; i < 40; ++i) {
      now += 10;
      if (i % segment_batches == 0) EXPECT_TRUE(log->roll(now));
      places.emplace_back(log->active_base(), log->segments().back().size);
      const LeaderEpoch epoch(1 + (i / 15));
      if (i % 7 == 6)
        EXPECT_TRUE(append_bytes(make_marker({.producer_id = 4, .commit = i % 2 == 0, .timestamp = now}),
                                 {.origin = AppendOrigin::kCoordinator, .leader_epoch = epoch}));
      else if (i % 7 == 3)
        EXPECT_TRUE(append({.timestamp = now,
                            .producer_id = 4,
                            .producer_epoch = 0,
                            .sequence = i / 7,
                            .transactional = true},
                           {.leader_epoch = epoch}));
      else
        EXPECT_TRUE(append({.records = 1 + (i % 3), .timestamp = now}, {.leader_epoch = epoch}));
    }
    if (flushed) EXPECT_TRUE(flush());
    batches = stored_batches(*disk, *log);
    end = log->log_end();
  }

  std::string file(size_t batch, std::string_view suffix = kLogSuffix) const {
    return std::string(kDirectory) + "/" + offset_file_name(places[batch].first, suffix);
  }
  void flip(size_t batch, int64_t byte = 65, int bit = 0) {
    disk->flip_bit(file(batch), places[batch].second + byte, bit);
  }
  void shorten(size_t batch, int64_t extra) {
    EXPECT_TRUE((*disk->open(file(batch), io::OpenMode::kReadWrite))->truncate(places[batch].second + extra));
  }
  void scrub() {
    for (const auto& segment : log->segments())
      for (const auto work = SegmentCheck::prepare(*log, segment.base); !work->done();) {
        work->run(200);
        ASSERT_TRUE(work->advance(*log, now));
      }
  }
  OffsetSpans ranges() const {
    OffsetSpans out;
    for (const DamagedRange& range : log->damage().ranges())
      out.emplace_back(range.first.value, range.end.value);
    return out;
  }
  OffsetSpans span(size_t first, size_t last) const {
    return {{batches[first].base.value, batches[last].last.value + 1}};
  }
  Result<LogRead> read(size_t batch, int64_t max_bytes = 1, bool committed = false) {
    return read_now(*log, {batches[batch].base, max_bytes, true, end, committed});
  }
  Status restore(size_t first = 0, size_t last = 39) {
    std::vector<uint8_t> bytes;
    for (size_t i = first; i <= last; ++i) append_to(bytes, batches[i].bytes);
    return detached(
        [&](Log& l) { return replace_damaged(l, batches[first].base, batches[last].last + 1, bytes, now); });
  }
  // L6: each batch is served unchanged, or is in a range and refused.
  void expect_served_or_known() {
    for (size_t i = 0; i < batches.size(); ++i) {
      const auto found = read(i);
      ASSERT_EQ(found.has_value(), !log->damage().contains(batches[i].base)) << i << "\n" << lines.text();
      if (found) ASSERT_EQ(bytes_of(found->range), batches[i].bytes) << i;
    }
  }
  void expect_outcomes() {
    for (size_t i = 3; i < 35; i += 7) {
      const auto found = read(i, 1, true);
      ASSERT_TRUE(found) << found.error().message;
      EXPECT_EQ(std::ranges::any_of(found->aborted,
                                    [&](const auto& txn) { return txn.first_offset <= batches[i].base; }),
                i % 2 == 0)
          << i;
    }
    EXPECT_EQ(log->last_stable_offset(end), batches[38].base);
  }
  void expect_whole() {
    scrub();
    ASSERT_FALSE(log->damage().any()) << lines.text();
    ASSERT_EQ(stored_batches(*disk, *log), batches);
    check();
    expect_outcomes();
  }

  std::vector<std::pair<Offset, int64_t>> places;
  std::vector<StoredBatch> batches;
  Offset end;
};

}  // namespace moldau::test
