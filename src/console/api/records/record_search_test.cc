#include "console/api/records/record_search.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <random>

#include "record/batch_builder.h"
#include "record/control_record.h"

namespace moldau::console {
namespace {

using Start = RecordQuery::Start;
using Places = std::vector<std::pair<int64_t, int64_t>>;  // partitions and offsets

struct SearchedLog {
  std::vector<std::string> batches;
  int64_t start = 0, end = 0;
  ErrorCode error = ErrorCode::kNone;
  std::vector<protocol::FetchResponse::AbortedTransaction> aborted;

  // The records' timestamps rise by one from `time`.
  void append(int count, WallMs time, std::string_view value = "v", BatchOptions options = {}) {
    options.base_offset = Offset(end);
    BatchBuilder builder(options);
    for (int i = 0; i < count; ++i) builder.add(time + i, std::nullopt, as_bytes(value));
    batches.push_back(builder.build());
    end += count;
  }
  void end_transaction(ProducerId producer, bool commit) {
    batches.push_back(
        build_end_transaction({.base_offset = Offset(end++), .producer_id = producer}, {commit}));
  }
};

// Responds as Kafka does: only the first batch of a response may exceed the limits, and the last may be truncated.
class SearchedTopic final : public RecordSource {
 public:
  explicit SearchedTopic(size_t partitions) : logs(partitions) {}

  std::vector<client::FoundOffset> offsets(std::span<const int32_t> partitions, int64_t timestamp) override {
    ++requests;
    std::vector<client::FoundOffset> found;
    for (const int32_t partition : partitions) {
      const SearchedLog& log = logs.at(static_cast<size_t>(partition));
      client::FoundOffset& one = found.emplace_back(client::FoundOffset{log.error});
      if (timestamp == client::kLatest) one.offset = log.end;
      if (timestamp == client::kEarliest) one.offset = log.start;
      for (const std::string& batch : log.batches) {
        const BatchHeader header(as_bytes(batch).data());
        one.timestamp = std::max(one.timestamp, header.max_timestamp());
        if (timestamp >= 0 && one.offset < 0 && header.max_timestamp() >= timestamp)
          one.offset = header.base_offset().value + std::max<int64_t>(timestamp - header.base_timestamp(), 0);
      }
    }
    return found;
  }

  std::vector<Data> fetch(std::span<const Part> parts, int32_t max_bytes, Duration max_wait) override {
    ++requests;
    if (before_fetch) before_fetch();
    clock += fetch_time + max_wait;
    sent_.assign(parts.size(), {});
    std::vector<Data> fetched(parts.size());
    int64_t left = max_bytes;
    for (size_t i = 0; i < parts.size(); ++i) {
      const SearchedLog& log = logs.at(static_cast<size_t>(parts[i].partition));
      const bool is_in_range = parts[i].offset >= log.start && parts[i].offset <= log.end;
      fetched[i].error_code = static_cast<int16_t>(is_in_range ? fetch_error : ErrorCode::kOffsetOutOfRange);
      if (fetched[i].error_code != 0) continue;
      fetched[i].high_watermark = fetched[i].last_stable_offset = log.end;
      fetched[i].aborted_transactions = log.aborted;
      auto size = static_cast<size_t>(std::clamp<int64_t>(left, 0, parts[i].max_bytes));
      for (const std::string& batch : log.batches) {
        if (BatchHeader(as_bytes(batch).data()).last_offset().value < parts[i].offset) continue;
        if (left == max_bytes && sent_[i].empty()) size = std::max(size, batch.size());
        sent_[i].append(batch, 0, size - sent_[i].size());
      }
      left -= std::ssize(sent_[i]);
      fetched[i].records = protocol::Records(as_bytes(sent_[i]));
    }
    return fetched;
  }

  Instant now() const override { return clock; }

  Result<json::Object> search(RecordQuery query, const SearchLimits& limits = {}) {
    query.partitions.resize(logs.size());
    std::iota(query.partitions.begin(), query.partitions.end(), 0);
    return search_records(*this, query, limits);
  }

  std::vector<SearchedLog> logs;
  ErrorCode fetch_error = ErrorCode::kNone;
  std::function<void()> before_fetch;
  Duration fetch_time{};
  Instant clock;
  int requests = 0;

 private:
  std::vector<std::string> sent_;
};

Places places_in(const json::Object& page, std::string_view member = "records") {
  Places places;
  for (const json::Value& one : page.at(member).as_array())
    places.emplace_back(one.at("partition").as_int64(), one.at("offset").as_int64());
  return places;
}

RecordQuery continued(RecordQuery query, const json::Object& page) {
  query.start = Start::kPositions;
  ++query.rotation;
  for (const auto& [partition, offset] : places_in(page, "positions"))
    query.positions[static_cast<int32_t>(partition)] = offset;
  return query;
}

Places search_to_end(SearchedTopic& topic, RecordQuery query, const SearchLimits& limits = {}) {
  Places all;
  for (int call = 0; call < 10'000; ++call) {
    const json::Object page = topic.search(query, limits).value();
    const Places places = places_in(page);
    EXPECT_LE(places.size(), query.limit);
    all.insert(all.end(), places.begin(), places.end());
    if (page.at("remaining") == 0) return all;
    query = continued(query, page);
  }
  ADD_FAILURE() << "remaining did not reach 0";
  return all;
}

// The oldest first.
Places search_to_start(SearchedTopic& topic, RecordQuery query, const SearchLimits& limits = {}) {
  Places all;
  for (query.start = Start::kNewest; query.rotation < 10'000; ++query.rotation) {
    const json::Object page = topic.search(query, limits).value();
    const Places places = places_in(page), older = places_in(page, "older");
    all.insert(all.begin(), places.begin(), places.end());
    if (older.empty()) return all;
    query.start = Start::kBefore;
    query.positions = {older.begin(), older.end()};
  }
  ADD_FAILURE() << "older did not become empty";
  return all;
}

bool warns_of(const json::Object& page, std::string_view text) {
  return json::serialize(page.at("warnings")).find(text) != std::string::npos;
}

TEST(RecordSearchTest, RandomLogsAreReadWithoutGapsOrRepeats) {
  for (unsigned seed = 0; seed < 100; ++seed) {
    std::mt19937 random(seed);
    const auto below = [&](unsigned limit) { return static_cast<int>(random() % limit); };
    SearchedTopic topic(1 + static_cast<size_t>(below(6)));
    const RecordQuery query{.filter = below(2) ? "hit" : "", .limit = 1 + static_cast<size_t>(below(20))};
    Places expected;
    for (size_t partition = 0; partition < topic.logs.size(); ++partition) {
      SearchedLog& log = topic.logs[partition];
      log.start = log.end = below(5);
      for (int batches = below(12); batches > 0; --batches) {
        log.end += below(3);  // compacted
        if (below(5) == 0) log.end_transaction(ProducerId(1), true);
        const int count = 1 + below(6);
        const bool matches = below(3) == 0;
        for (int i = 0; i < count && (matches || query.filter.empty()); ++i)
          expected.emplace_back(partition, log.end + i);
        log.append(count, below(50), std::string(below(8) ? 5 : 9000, 'x') + (matches ? "HIT" : ""),
                   {.codec = below(2) ? Codec::kNone : Codec::kLz4});
      }
    }
    topic.fetch_time = from_ms(below(3) * 800);
    const SearchLimits limits{.fetched_bytes = 1 + below(100'000),
                              .decoded_bytes = 1 + below(100'000),
                              .round_bytes = 1 + below(50'000)};
    for (Places found : {search_to_end(topic, query, limits), search_to_start(topic, query, limits)}) {
      std::ranges::stable_sort(found, {}, &Places::value_type::first);
      ASSERT_EQ(found, expected) << "seed " << seed;
    }
  }
}

TEST(RecordSearchTest, ALargePartitionDoesNotHideOlderRecordsOfOthers) {
  SearchedTopic topic(3);
  for (int i = 0; i < 40; ++i) topic.logs[0].append(1, 100 + i, std::string(300'000, 'x'));
  topic.logs[1].append(1, 101, std::string(2'000'000, 'x'));
  topic.logs[2].append(1, 50);
  EXPECT_EQ(places_in(*topic.search({.limit = 3})), (Places{{2, 0}, {0, 0}, {1, 0}}));
}

TEST(RecordSearchTest, ReadCommittedHidesAbortedRecords) {
  SearchedTopic topic(1);
  SearchedLog& log = topic.logs[0];
  log.append(2, 0, "aborted", {.producer_id = ProducerId(1), .transactional = true});
  log.append(2, 0, "committed", {.producer_id = ProducerId(2), .transactional = true});
  log.append(1, 0, "aborted", {.producer_id = ProducerId(1), .transactional = true});
  log.end_transaction(ProducerId(1), false);
  log.end_transaction(ProducerId(2), true);
  log.aborted = {{1, 0}};
  EXPECT_EQ(search_to_end(topic, {.read_committed = true, .limit = 1}), (Places{{0, 2}, {0, 3}}));
  EXPECT_EQ(search_to_start(topic, {.read_committed = true, .limit = 1}), (Places{{0, 2}, {0, 3}}));
  EXPECT_EQ(search_to_end(topic, {.limit = 1}).size(), 5u);
}

TEST(RecordSearchTest, FollowingTheTailCostsTwoRequestsWhileNothingIsNew) {
  SearchedTopic topic(2);
  topic.logs[0].append(10, 0);
  topic.logs[1].append(2, 8);
  const json::Object newest = *topic.search({.start = Start::kNewest, .limit = 2});
  EXPECT_EQ(places_in(newest), (Places{{0, 9}, {1, 1}}));
  topic.requests = 0;
  EXPECT_EQ(places_in(*topic.search(continued({}, newest))), Places{});
  EXPECT_EQ(topic.requests, 2);
  EXPECT_EQ(topic.clock, Instant());
  topic.logs[1].append(1, 0);
  EXPECT_EQ(search_to_end(topic, continued({}, newest)), (Places{{1, 2}}));
}

TEST(RecordSearchTest, NewestFetchesOnlyFromPartitionsThatCanMatter) {
  SearchedTopic topic(2000);
  for (size_t i = 0; i < topic.logs.size(); ++i) topic.logs[i].append(1, static_cast<WallMs>(i));
  const json::Object page = *topic.search({.start = Start::kNewest, .limit = 2});
  EXPECT_EQ(places_in(page), (Places{{1998, 0}, {1999, 0}}));
  EXPECT_EQ(page.at("scanned"), 2);
  EXPECT_EQ(page.at("warnings"), json::Array());

  topic.fetch_time = from_ms(2000);
  const json::Object late = *topic.search({.start = Start::kNewest, .filter = "nowhere"});
  EXPECT_TRUE(warns_of(late, "of 2000 partitions were not searched completely"));
  EXPECT_EQ(late.at("remaining"), 0);
}

TEST(RecordSearchTest, AnOfflinePartitionKeepsItsStartForLater) {
  for (const RecordQuery& query :
       {RecordQuery{.start = Start::kNewest, .limit = 2}, RecordQuery{.start = Start::kTime, .time = 108},
        RecordQuery{.start = Start::kOffset, .offset = 8}}) {
    SearchedTopic topic(1);
    topic.logs[0].append(10, 100);
    topic.logs[0].error = ErrorCode::kLeaderNotAvailable;
    const json::Object page = *topic.search(query);
    EXPECT_TRUE(warns_of(page, "Partition 0 could not be read: there is no leader."));
    topic.logs[0].error = ErrorCode::kNone;
    EXPECT_EQ(search_to_end(topic, continued(query, page)), (Places{{0, 8}, {0, 9}}));
  }
}

TEST(RecordSearchTest, PositionsOutsideTheLogMoveWithAWarning) {
  SearchedTopic topic(2);
  for (SearchedLog& log : topic.logs) log.append(4, 0);
  topic.before_fetch = [&] { topic.logs[0].start = 3; };
  const json::Object page = *topic.search({.start = Start::kPositions, .positions = {{0, 1}, {1, 9}}});
  EXPECT_EQ(places_in(page), (Places{{0, 3}}));
  EXPECT_EQ(places_in(page, "positions"), (Places{{0, 4}, {1, 4}}));
  EXPECT_TRUE(warns_of(page, "Offsets 1 to 2 of partition 0 were deleted"));
  EXPECT_TRUE(warns_of(page, "Offset 9 is past the end of partition 1"));
}

TEST(RecordSearchTest, ReachesTheEndOfALogWhoseLastBatchesAreRemoved) {
  SearchedTopic topic(1);
  topic.logs[0].append(1, 0);
  topic.logs[0].end += 5;
  EXPECT_EQ(search_to_end(topic, {}), (Places{{0, 0}}));
  EXPECT_EQ(search_to_start(topic, {}), (Places{{0, 0}}));
}

TEST(RecordSearchTest, CorruptAndHugeBatchesAreSkippedWithAWarning) {
  SearchedTopic topic(2);
  SearchedLog& log = topic.logs[0];
  log.append(2, 0);
  log.batches.back().back() ^= 1;
  log.append(1, 0, std::string(300'000, 'x'), {.codec = Codec::kZstd});
  log.append(1, 0);
  topic.logs[1].append(1, 0);
  topic.logs[1].batches.back()[kMagicOffset] = 9;
  const json::Object page = *topic.search({}, {.record_bytes = 100'000});
  EXPECT_EQ(places_in(page), (Places{{0, 3}}));
  EXPECT_EQ(places_in(page, "positions"), (Places{{0, 4}, {1, 0}}));
  EXPECT_TRUE(warns_of(page, "The batch at offset 0 of partition 0 is corrupt"));
  EXPECT_TRUE(warns_of(page, "Offsets 2 to 2 of partition 0 were skipped, because their batch is too large"));
  EXPECT_TRUE(warns_of(page, "Partition 1 could not be read: the log is corrupt."));
}

TEST(RecordSearchTest, NewestFillsThePageAcrossLargeGaps) {
  SearchedTopic topic(2);
  topic.logs[0].append(2, 100);
  topic.logs[0].end = 1'000'000'000;
  topic.logs[0].append(1, 200);
  topic.logs[1].append(9, 0);
  EXPECT_EQ(places_in(*topic.search({.start = Start::kNewest, .limit = 3})),
            (Places{{0, 0}, {0, 1}, {0, 1'000'000'000}}));
  EXPECT_LT(topic.requests, 25);
}

TEST(RecordSearchTest, NewestFindsRecordsThatExceedAFetch) {
  SearchedTopic topic(1);
  for (int i = 0; i < 8; ++i) topic.logs[0].append(1, i, std::string(1'200'000, 'x'));
  EXPECT_EQ(places_in(*topic.search({.start = Start::kNewest, .limit = 3})),
            (Places{{0, 5}, {0, 6}, {0, 7}}));
}

TEST(RecordSearchTest, PagingBackwardsEndsAtALogStartThatMoves) {
  SearchedTopic topic(1);
  topic.logs[0].append(4, 0);
  EXPECT_EQ(places_in(*topic.search({.start = Start::kOffset, .offset = 2}), "older"), (Places{{0, 2}}));
  topic.before_fetch = [&] { topic.logs[0].start = 3; };
  EXPECT_EQ(search_to_start(topic, {}), (Places{{0, 3}}));
}

TEST(RecordSearchTest, SlowRemoteStorageIsNotTakenForAGap) {
  SearchedTopic topic(1);
  topic.logs[0].end = 5;
  EXPECT_EQ(places_in(*topic.search({.is_tiered = true}), "positions"), (Places{{0, 0}}));
  const json::Object page = *topic.search({.start = Start::kNewest, .is_tiered = true});
  EXPECT_EQ(places_in(page, "older"), (Places{{0, 5}}));
  EXPECT_TRUE(warns_of(page, "remote storage did not respond in time"));
}

TEST(RecordSearchTest, AThrottledFetchKeepsThePosition) {
  SearchedTopic topic(1);
  topic.logs[0].append(2, 0);
  topic.fetch_error = ErrorCode::kThrottlingQuotaExceeded;
  const json::Object page = *topic.search({});
  EXPECT_EQ(places_in(page, "positions"), (Places{{0, 0}}));
  EXPECT_TRUE(warns_of(page, "your quota is used up"));
}

TEST(RecordSearchTest, NeedsTheRightToReadEvenWithoutRecords) {
  SearchedTopic topic(1);
  topic.fetch_error = ErrorCode::kTopicAuthorizationFailed;
  const auto page = topic.search({});
  ASSERT_FALSE(page);
  EXPECT_EQ(page.error().code, ErrorCode::kTopicAuthorizationFailed);
}

}  // namespace
}  // namespace moldau::console
