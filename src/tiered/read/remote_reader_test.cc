#include "tiered/read/remote_reader.h"

#include <gtest/gtest.h>

#include "base/simulation_hooks.h"
#include "log/state/checkpoint_files.h"
#include "log/state/index_entries.h"
#include "log/state/producer_snapshot.h"
#include "object_store/testdata/memory_store.h"
#include "protocol/base64.h"
#include "record/batch_builder.h"
#include "sim/sim_world.h"
#include "tiered/index_trailer.h"

namespace moldau::tiered {
namespace {

using namespace std::chrono_literals;
using State = ports::RemoteRecords::State;

const NamedPartition kPartition{"t", {Uuid{7, 7}, PartitionId(0)}};
const std::string kCache = "/data/remote-log-index-cache";

struct OneTable : Catalog {
  std::optional<SegmentTable> table(const TopicPartition& /*partition*/) const override {
    return loaded ? std::optional(segments) : std::nullopt;
  }
  void subscribe(Listener added) override { listener = std::move(added); }
  void set_lost(const NamedPartition& /*partition*/, const RemoteSegment& segment, bool lost) override {
    RemoteSegment marked = *segments.get(segment.end_offset, segment.id);
    marked.lost = lost;
    segments.put(marked);
  }
  void add_later_epoch(const NamedPartition& /*partition*/, const RemoteSegment& segment,
                       LeaderEpoch epoch) override {
    RemoteSegment extended = segment;
    extended.epochs.push_back({epoch, segment.next_offset()});
    segments.put(extended);
  }
  void catch_up(const TopicPartition& /*partition*/, Done done) override { caught_up = std::move(done); }
  void write(const NamedPartition& /*partition*/, std::vector<RemoteSegment> /*segments*/,
             Done /*done*/) override {
    ADD_FAILURE();
  }

  SegmentTable segments;
  bool loaded = true;
  Listener listener;
  Done caught_up;
};

struct SmallBlocks : SimulationHooks {
  SmallBlocks() { installed = this; }
  ~SmallBlocks() override { installed = nullptr; }
  int64_t limit(std::string_view name, int64_t normal, int64_t /*least*/) override {
    if (name == "tier: bytes between marks") return 150;
    if (name == "tier: blocks passed once") return passed_once;
    return name == "tier: bytes of a block" ? 400 : normal;
  }
  void reached(std::string_view /*path*/) override {}

  int64_t passed_once = 1000;
};

template <class Entry>
void add_entry(std::string& index, const Entry& entry) {
  std::array<uint8_t, Entry::kSize> bytes{};
  entry.store(bytes.data());
  index += as_text(bytes);
}

std::string zstd(std::string_view bytes) {
  std::string out;
  Compressor compressor;
  compressor.open(Codec::kZstd, std::nullopt, out, bytes.size());
  compressor.write(as_bytes(bytes));
  compressor.finish();
  return out;
}

WallMs time_of(int64_t offset) {
  return 1000 + offset * 10 + offset * 37 % 53;
}

struct Upload {
  int64_t start = 0, end = 40;
  int64_t step = 2;  // a batch has two records
  size_t value_bytes = 10;
  std::vector<EpochEntry> epoch_history{{LeaderEpoch(1), Offset(0)}};
  std::vector<AbortedTransaction> aborted{};
  int64_t open_transaction = -1;
};

class RemoteReaderTest : public ::testing::Test {
 protected:
  RemoteReaderTest() {
    EXPECT_TRUE(node_.disk().create_directories("/data"));
    EXPECT_TRUE(node_.disk().replace("/data/meta.properties", {}));
    restart();
  }
  ~RemoteReaderTest() override {
    run([this] { reader_.reset(); });
  }

  void run(io::Task task) {
    node_.post(std::move(task));
    world_.run_for(100ms);
  }
  void restart() {
    if (reader_) run([this] { reader_->close(); });
    run([this] {
      reader_.emplace(RemoteReader::Parts{node_.runtime(), options_, {"/data"}});
      reader_->start(store_, catalog_);
      reader_->set_topics([](const Uuid&) { return &kPartition.topic; });
    });
  }

  void skip(const std::string& list) {
    run([&] { reader_->set_skip_lists([list](const std::string&) { return &list; }); });
  }

  std::string& object(const RemoteSegment& segment, ObjectKind kind = ObjectKind::kLog) {
    return store_.objects[object_key("", kPartition, segment, kind)];
  }

  RemoteSegment upload(const Upload& how = {}) {
    RemoteSegment segment{
        .id = {1, catalog_.segments.finished_count()},
        .start_offset = Offset(how.start),
        .end_offset = Offset(how.end - 1),
        .state = SegmentState::kCopyFinished,
        .txn_index_empty = how.aborted.empty(),
        .epochs = epochs_between(how.epoch_history, Offset(how.start), Offset(how.end - 1))};
    std::string& log = object(segment);
    std::string offsets, times, aborted;
    for (int64_t at = how.start; at < how.end; at += how.step) {
      BatchBuilder batch({.base_offset = Offset(at),
                          .leader_epoch = *segment.epoch_at(Offset(at)),
                          .producer_id = ProducerId(1),
                          .producer_epoch = ProducerEpoch(0),
                          .base_sequence = 0,
                          .transactional = true});
      for (const int64_t offset : {at, at + 1})
        batch.add(time_of(offset), std::nullopt, as_bytes(std::string(how.value_bytes, 'v')));
      const auto last = static_cast<int32_t>(at + 1 - how.start);
      if (!log.empty()) add_entry(offsets, OffsetEntry{last, static_cast<int32_t>(log.size())});
      const WallMs newest = std::max(time_of(at), time_of(at + 1));
      if (newest > segment.max_timestamp) add_entry(times, TimeEntry{newest, last});
      segment.max_timestamp = std::max(segment.max_timestamp, newest);
      log += batch.build();
    }
    segment.size_bytes = static_cast<int32_t>(log.size());
    for (const AbortedTransaction& txn : how.aborted) add_entry(aborted, TxnEntry{txn});
    ProducerState producers;
    producers.restore(
        ProducerId(1),
        {.epoch = ProducerEpoch(0), .last_seen_ms = 0, .transaction_start = Offset(how.open_transaction)}, 0);
    const std::string snapshot = format_producer_snapshot(producers),
                      epochs = format_leader_epochs(how.epoch_history);
    object(segment, ObjectKind::kIndexes) =
        offsets + times + snapshot + epochs + aborted + index_trailer(as_bytes(epochs), as_bytes(aborted));
    object(segment, ObjectKind::kManifest) =
        write_manifest(kPartition, segment, 1 << 20,
                       {std::ssize(offsets), std::ssize(times), std::ssize(snapshot), std::ssize(epochs),
                        std::ssize(aborted)});
    catalog_.segments.put(segment);
    range_.local_start = std::max(range_.local_start, Offset(how.end));
    return segment;
  }

  // Repeats a pending read whenever the reader says so.
  ports::RemoteRecords read(int64_t offset, int64_t max_bytes = 250, Duration patience = 3s) {
    const Instant deadline = world_.now() + patience;
    for (;;) {
      std::optional<ports::RemoteRecords> result;
      const auto woken = std::make_shared<bool>();
      node_.post([&] {
        reader_->read(
            lane_, {range_, Offset(offset), Offset(1000), max_bytes, true, read_committed_},
            [&](ports::RemoteRecords records) { result = std::move(records); }, [woken] { *woken = true; });
      });
      EXPECT_TRUE(world_.run_until([&] { return result.has_value(); }, 400ms));
      if (result.value().state != State::kPending || world_.now() >= deadline ||
          !world_.run_until([&] { return *woken; }, deadline - world_.now()))
        return *result;
    }
  }

  std::string read_all(int64_t offset = 0) {
    std::string all;
    while (offset < range_.local_start.value) {
      ports::RemoteRecords part = read(offset);
      last_state_ = part.state;
      if (part.records.length == 0) break;
      if (part.records.file) {
        part.copy = Buffer::allocate(static_cast<size_t>(part.records.length));
        EXPECT_EQ(part.records.file->read_at(part.records.position, part.copy.span()).value(),
                  part.copy.size());
      }
      all += as_text(part.copy);
      offset = part.end.value;
    }
    return all;
  }

  ports::OffsetAnswer search(WallMs timestamp, bool largest = false) {
    std::optional<ports::OffsetAnswer> result;
    node_.post([&] {
      reader_->search(lane_, {range_, timestamp, largest, 2s},
                      [&](ports::OffsetAnswer found) { result = found; });
    });
    world_.run_until([&] { return result.has_value(); }, 3s);
    return result.value();
  }

  // The first call starts the lookups.
  Offset confirmed_end() {
    Offset end;
    for (int i = 0; i < 3; ++i)
      run([&] { end = reader_->confirmed_end(kPartition.id, range_.epochs, Offset(0)); });
    return end;
  }

  ports::TierStatus status() const {
    ports::TierStatus status;
    reader_->add_status(status);
    return status;
  }
  std::vector<std::string> cache_files() {
    std::vector<std::string> paths;
    if (const auto entries = node_.disk().list(kCache))
      for (const auto& entry : *entries) paths.push_back(kCache + "/" + entry.name);
    return paths;
  }

  SmallBlocks hooks_;
  sim::SimWorld world_{{}};
  sim::SimNode& node_ = world_.add_node("node", {}, {.disk = {.cold_percent = 100}});
  io::Lane& lane_ = node_.runtime().tier_lane();
  object_store::MemoryStore store_{lane_};
  OneTable catalog_;
  config::TierOptions options_;
  std::optional<RemoteReader> reader_;
  ports::RemoteRange range_{kPartition.id, {{Offset(0), LeaderEpoch(1)}}, Offset(0), Offset(0)};
  bool read_committed_ = false;
  State last_state_ = State::kRead;
};

TEST_F(RemoteReaderTest, FindsEveryOffsetWithAColdCache) {
  upload();
  for (int64_t offset = 0; offset < 40; ++offset) {
    restart();
    const auto one = read(offset, 1);
    EXPECT_EQ(one.end.value, offset / 2 * 2 + 2);
    EXPECT_EQ(one.records.length, one.first_batch_bytes);
  }
}

TEST_F(RemoteReaderTest, ReadsLargeBatchesAndGaps) {
  std::string log = object(upload({.value_bytes = 900}));
  log += object(upload({.start = 40, .end = 100, .step = 5}));
  EXPECT_EQ(read_all(), log);
  EXPECT_EQ(last_state_, State::kGap);
  const size_t downloads = store_.calls.size();
  EXPECT_EQ(read_all(), log);
  EXPECT_EQ(store_.calls.size(), downloads);
}

TEST_F(RemoteReaderTest, ReadsCompressedChunks) {
  const RemoteSegment segment = upload();
  const std::string log = std::exchange(object(segment), "");
  Writer sizes;
  sizes.i32((segment.size_bytes + 299) / 300), sizes.i32(0), sizes.i8(4);
  for (size_t at = 0; at < log.size(); at += 300) {
    const std::string chunk = zstd(log.substr(at, 300));
    sizes.i32(static_cast<int32_t>(chunk.size()));
    object(segment) += chunk;
  }
  std::string& manifest = object(segment, ObjectKind::kManifest);
  const auto replace = [&](std::string_view from, const std::string& to) {
    manifest.replace(manifest.find(from), from.size(), to);
  };
  replace("false", "true");
  replace("1048576", "300");
  replace("fixed", R"(variable","transformedChunks":")" + protocol::to_base64(as_bytes(zstd(sizes.take()))));
  EXPECT_EQ(read_all(), log);
}

TEST_F(RemoteReaderTest, ServesNoFlippedBit) {
  std::string& stored = object(upload({.end = 20}));
  const std::string log = stored;
  for (size_t at = 0; at < log.size(); ++at) {
    stored = log;
    stored[at] = static_cast<char>(stored[at] ^ (1 << at % 8));
    restart();
    const std::string served = read_all();
    ASSERT_EQ(served, log.substr(0, at / (log.size() / 10) * (log.size() / 10))) << at;
    ASSERT_EQ(last_state_, State::kDamaged) << at;
    ASSERT_EQ(status().damaged.size(), 1U) << at;
  }
  stored = log;
  world_.run_for(6s);
  EXPECT_EQ(read_all(), log);
  EXPECT_TRUE(status().damaged.empty());
}

TEST_F(RemoteReaderTest, AConsumerCanSeekPastDamage) {
  std::string& log = object(upload());
  log[80] = '!';
  EXPECT_EQ(read(0).state, State::kDamaged);
  EXPECT_EQ(read_all(2), log.substr(log.size() / 20));
}

TEST_F(RemoteReaderTest, SkipsOnlyTheDamagedBatchesAfterARestart) {
  std::string& stored = object(upload());
  const std::string log = stored;
  const size_t size = log.size() / 20;
  for (const size_t count : {1U, 3U})
    for (size_t first = 0; first + count <= 20; ++first) {
      stored = log;
      for (size_t i = first; i < first + count; ++i) stored[i * size + 80] = '!';
      restart();
      ASSERT_EQ(read_all(), log.substr(0, first * size));
      const auto damage = status().damaged.at(0);
      restart();
      skip(config::SkippedOffsets::Range{0, damage.first_offset, damage.last_offset}.text());
      ASSERT_EQ(read_all(), std::string(log).erase(first * size, count * size)) << first << "+" << count;
      ASSERT_TRUE(status().damaged.empty());
    }
}

TEST_F(RemoteReaderTest, SkipsNoDamageOutsideTheList) {
  object(upload())[80] = '!';
  skip("0:0-0,1:0-9");
  EXPECT_EQ(read(0).state, State::kDamaged);
  skip("0:0-9");
  EXPECT_EQ(search(0).offset, Offset(2));
  skip("");
  EXPECT_EQ(read(0).state, State::kDamaged);
}

TEST_F(RemoteReaderTest, SkipsAMissingObjectOnlyUpToAnIntactSegment) {
  store_.objects.erase(object_key("", kPartition, upload({.end = 200}), ObjectKind::kLog));
  const std::string log = object(upload({.start = 190, .end = 220}));
  skip("0:0-199");
  store_.delay = 500ms;
  EXPECT_EQ(read(0, 1, 60s).end, Offset(192));
  EXPECT_EQ(read_all(), log);
}

TEST_F(RemoteReaderTest, ATransactionThatReachesALostSegmentCountsAsAborted) {
  read_committed_ = true;
  upload({.open_transaction = 20});
  const auto lost =
      upload({.start = 40, .end = 80, .aborted = {{ProducerId(1), Offset(20), Offset(50), Offset(51)}}});
  object(lost, ObjectKind::kManifest).clear();
  EXPECT_EQ(read(20).state, State::kDamaged);
  skip("0:40-79");
  EXPECT_EQ(read(20).aborted.at(0).first_offset, Offset(20));
}

TEST_F(RemoteReaderTest, AFollowerRestartsAfterALostSegment) {
  const std::vector<EpochEntry> epoch_history{{LeaderEpoch(1), Offset(0)}, {LeaderEpoch(3), Offset(10)}};
  upload({.epoch_history = epoch_history});
  object(upload({.start = 40, .end = 80, .epoch_history = epoch_history}), ObjectKind::kManifest).clear();
  for (const bool skipped : {false, true}) {
    skip(skipped ? "0:40-79" : "");
    std::optional<Result<ports::RestartState>> state;
    run([&] {
      reader_->restart_state(lane_, kPartition.id, LeaderEpoch(3), Offset(79),
                             [&](auto got) { state = std::move(got); });
    });
    ASSERT_EQ(state.value().has_value(), skipped);
    if (!skipped) continue;
    EXPECT_EQ((*state)->next, Offset(80));
    EXPECT_EQ((*state)->epochs,
              (ports::EpochStarts{{Offset(0), LeaderEpoch(1)}, {Offset(10), LeaderEpoch(3)}}));
  }
}

TEST_F(RemoteReaderTest, DamagedIndexesChangeNoResult) {
  const RemoteSegment segment = upload();
  const std::string log = object(segment), indexes = object(segment, ObjectKind::kIndexes);
  const Offset found = search(1250).offset;
  for (size_t at = 0; at < indexes.size(); ++at) {
    std::string& stored = object(segment, ObjectKind::kIndexes) = indexes;
    stored[at] = static_cast<char>(stored[at] ^ (1 << at % 7));
    restart();
    ASSERT_EQ(read_all(20), log.substr(log.size() / 2)) << at;
    ASSERT_EQ(search(1250).offset, found) << at;
    ASSERT_EQ(read_all(), log) << at;
  }
  store_.objects.erase(object_key("", kPartition, segment, ObjectKind::kIndexes));
  restart();
  EXPECT_EQ(read_all(20), log.substr(log.size() / 2));
  EXPECT_EQ(status().damaged.size(), 1U);
}

TEST_F(RemoteReaderTest, AnOverlappingSegmentReplacesADamagedOne) {
  object(upload({.end = 10})).pop_back();
  object(upload({.end = 20}), ObjectKind::kManifest) = "{";
  const std::string log = object(upload());
  EXPECT_EQ(read_all(), log);
  EXPECT_EQ(status().damaged.size(), 2U);
}

TEST_F(RemoteReaderTest, IgnoresADiscardedEpochHistory) {
  const std::string old = object(upload({.aborted = {{ProducerId(1), Offset(0), Offset(30), Offset(31)}}}));
  const std::string now =
      object(upload({.start = 10, .end = 60, .epoch_history = {{LeaderEpoch(2), Offset(10)}}}));
  range_.epochs.push_back({Offset(10), LeaderEpoch(2)});
  read_committed_ = true;
  EXPECT_EQ(read_all(), old.substr(0, old.size() / 4) + now);
  EXPECT_TRUE(read(0).aborted.empty());
}

TEST_F(RemoteReaderTest, FindsAbortsInLaterSegments) {
  read_committed_ = true;
  upload({.open_transaction = 20});
  upload({.start = 40, .end = 80, .open_transaction = 20});
  EXPECT_FALSE(read(0).aborts_may_be_local);
  EXPECT_TRUE(read(20).aborts_may_be_local);
  const auto last =
      upload({.start = 80, .end = 120, .aborted = {{ProducerId(1), Offset(20), Offset(90), Offset(91)}}});
  EXPECT_EQ(read(20).aborted.at(0).first_offset, Offset(20));
  EXPECT_FALSE(read(20).aborts_may_be_local);
  EXPECT_TRUE(read(92).aborted.empty());

  std::string& indexes = object(last, ObjectKind::kIndexes);
  indexes[indexes.size() - kIndexTrailerBytes - 17] = 30;  // the first offset
  restart();
  EXPECT_EQ(read(20).state, State::kDamaged);
  EXPECT_EQ(read(0).state, State::kRead);
}

TEST_F(RemoteReaderTest, StaysPendingWithoutTheStoreOrTheMetadata) {
  upload({.start = 40, .end = 80});
  EXPECT_EQ(read(0, 1, 8s).state, State::kPending);
  EXPECT_EQ(status().read_error, "t-0: no remote segment has offset 0");
  upload();
  catalog_.loaded = false;
  EXPECT_EQ(read(0).state, State::kPending);
  catalog_.loaded = true;
  store_.failure = ports::StoreError{ports::StoreError::Cause::kNoBucket, "no bucket"};
  EXPECT_EQ(read(0).state, State::kPending);
  EXPECT_LT(store_.calls.size(), 10U);
  EXPECT_EQ(search(0).error, ErrorCode::kRequestTimedOut);
  EXPECT_EQ(status().read_error, "no bucket");
  store_.failure.reset();
  EXPECT_EQ(read(0).state, State::kRead);
}

TEST_F(RemoteReaderTest, ReadersShareDownloadsAndPrefetchHidesLatency) {
  std::string log;
  for (int64_t start = 0; start < 1000; start += 200)
    log += object(upload({.start = start, .end = start + 200}));
  store_.delay = 500ms;
  for (int64_t offset = 0; offset < 5; ++offset) EXPECT_EQ(read(offset, 1, {}).state, State::kPending);
  EXPECT_EQ(store_.calls.size(), 1U);
  const Instant begin = world_.now();
  EXPECT_EQ(read_all(), log);
  EXPECT_LT((world_.now() - begin) / store_.delay, std::ssize(store_.calls) / 5);
  EXPECT_EQ(store_.calls.size(), cache_files().size() + 10);
}

TEST_F(RemoteReaderTest, OnlyBlocksThatAreReadTwiceStayCached) {
  hooks_.passed_once = 2;
  const std::string log = object(upload({.end = 200}));
  EXPECT_EQ(read_all(), log);
  world_.run_for(1s);  // the pool removes the files
  EXPECT_EQ(cache_files().size(), 2U);
  EXPECT_EQ(read_all(), log);
  const size_t downloads = store_.calls.size();
  EXPECT_EQ(read_all(), log);
  EXPECT_EQ(store_.calls.size(), downloads);
}

TEST_F(RemoteReaderTest, ObeysTheQuota) {
  const std::string log = object(upload({.end = 200}));
  run([this] { reader_->set_limits({.fetch_bytes_per_second = 2000}); });
  const Instant begin = world_.now();
  EXPECT_EQ(read_all(), log);
  const int64_t expected_ms = status().topics["t"].fetch_bytes / 2;
  EXPECT_GT(to_ms(world_.now() - begin), expected_ms - 1500);
  EXPECT_LT(to_ms(world_.now() - begin), expected_ms);
}

TEST_F(RemoteReaderTest, TheCacheIsBoundedAndDropsDeletedSegments) {
  options_.cache_bytes = 4000;
  restart();
  RemoteSegment segment = upload({.end = 400});
  world_.after_each_event([this] {
    int64_t bytes = 0;
    for (const std::string& path : cache_files()) bytes += node_.disk().status(path)->size;
    ASSERT_LE(bytes, 4000);
  });
  EXPECT_EQ(read_all(), object(segment));
  EXPECT_FALSE(cache_files().empty());
  const SegmentTable before = catalog_.segments;
  segment.state = SegmentState::kDeleteStarted;
  catalog_.segments.put(segment);
  run([&] { catalog_.listener(kPartition.id, before, catalog_.segments); });
  EXPECT_TRUE(cache_files().empty());
  EXPECT_EQ(status().cache_bytes, 0);
}

TEST_F(RemoteReaderTest, ReadsOutlastADamagedCacheAndAFullDisk) {
  const std::string log = object(upload());
  EXPECT_EQ(read_all(), log);
  for (const std::string& path : cache_files()) node_.disk().flip_bit(path, 7);
  EXPECT_EQ(read_all(), log);
  restart();
  node_.disk().set_capacity(0);
  EXPECT_EQ(read_all(), log);
  EXPECT_EQ(status().cache_bytes, 0);
}

TEST_F(RemoteReaderTest, SearchesByTimeWithinTheRange) {
  upload();
  upload({.start = 30, .end = 80});
  range_.log_start = Offset(5);
  for (const int64_t end : {20, 66, 80}) {
    range_.local_start = Offset(end);
    for (WallMs wanted = 990; wanted < 1900; wanted += 7) {
      int64_t first = -1, largest = -1;
      for (int64_t offset = end - 1; offset >= 5; --offset) {
        if (time_of(offset) < wanted) continue;
        first = offset;
        if (largest < 0 || time_of(offset) >= time_of(largest)) largest = offset;
      }
      ASSERT_EQ(search(wanted).offset.value, first) << wanted;
      ASSERT_EQ(search(wanted, true).offset.value, largest) << wanted;
    }
  }
}

TEST_F(RemoteReaderTest, ARestartTakesTheStateOfAnIntactSegment) {
  std::optional<Result<ports::RestartState>> state;
  const auto ask = [&] {
    run([&] {
      reader_->restart_state(lane_, kPartition.id, LeaderEpoch(1), Offset(19),
                             [&](auto result) { state = std::move(result); });
    });
  };
  ++object(upload({.end = 20}), ObjectKind::kIndexes).back();
  ask();
  EXPECT_FALSE(state.value());
  upload({.open_transaction = 6});
  ask();
  const ports::RestartState restored = state.value().value();
  EXPECT_EQ(restored.next, Offset(40));
  EXPECT_EQ(restored.epochs, range_.epochs);
  EXPECT_EQ(parse_producer_snapshot(as_bytes(restored.producer_snapshot))->at(0).state.transaction_start,
            Offset(6));
}

TEST_F(RemoteReaderTest, EarlierSegmentsCountOnlyAfterTheirDeletionsCouldArrive) {
  upload();
  EXPECT_EQ(confirmed_end(), Offset(40));
  run([&] { reader_->await_deletions(kPartition.id.topic_id, 1, 10s); });
  upload({.end = 10});
  for (const Status& response : {Status(fail(ErrorCode::kRequestTimedOut)), Status(), Status()}) {
    world_.run_for(11s);
    EXPECT_EQ(confirmed_end(), Offset(10));
    run([&] { std::exchange(catalog_.caught_up, nullptr)(response); });
  }
  EXPECT_EQ(confirmed_end(), Offset(40));
}

TEST_F(RemoteReaderTest, DeletionsAreAwaitedAlsoIfTheCatalogIsNotLoaded) {
  catalog_.loaded = false;
  run([&] { reader_->await_deletions(kPartition.id.topic_id, 1, 10s); });
  catalog_.loaded = true;
  upload();
  for (int responses = 0; responses < 2; ++responses) {
    world_.run_for(11s);
    ASSERT_EQ(confirmed_end(), Offset(0));
    run([&] { std::exchange(catalog_.caught_up, nullptr)({}); });
  }
  EXPECT_EQ(confirmed_end(), Offset(40));
}

TEST_F(RemoteReaderTest, TheNextUploadTellsADisputedSegmentFromADiscardedOne) {
  range_.epochs = {{Offset(0), LeaderEpoch(1)}, {Offset(6), LeaderEpoch(2)}};
  for (const int64_t uploaders_start : {6, 10, 14}) {
    catalog_.segments = {};
    store_.objects.clear();
    restart();
    upload({.end = 10});
    upload({.start = 10,
            .epoch_history = {{LeaderEpoch(1), Offset(0)}, {LeaderEpoch(2), Offset(uploaders_start)}}});
    const bool discarded = uploaders_start == 6;
    EXPECT_EQ(read(6).state, discarded ? State::kPending : State::kRead);
    EXPECT_EQ(confirmed_end(), Offset(discarded ? 0 : 40));
  }
}

}  // namespace
}  // namespace moldau::tiered
