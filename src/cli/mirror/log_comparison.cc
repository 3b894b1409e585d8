#include "cli/mirror/log_comparison.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>

#include <deque>

#include "client/reader.h"
#include "mirror/record_digest.h"
#include "mirror/source_batches.h"
#include "record/record_reader.h"

namespace moldau::cli {
namespace {

// Reads batches as a mirror stores them, all with the same leader epoch.
class BatchStream {
 public:
  BatchStream(Cluster& cluster, BrokerId leader, const ComparedLogs& logs)
      : cluster_(cluster), logs_(logs), leader_(leader), next_(logs.from) {}

  // Empty at the end. It skips batches without records.
  Result<Buffer> next() {
    while (next_ < logs_.to) {
      for (Retry retry(cluster_); rest_.empty();)
        if (const Status fetched = fetch(); !fetched && !retry.again(fetched.error()))
          return std::unexpected(fetched.error());
      const BatchHeader header(rest_.data());
      Buffer batch = rest_.slice(0, header.size());
      rest_ = rest_.slice(batch.size(), rest_.size() - batch.size());
      const bool is_wanted = header.next_offset().value > next_ && header.base_offset().value < logs_.to &&
                             header.record_count() > 0;
      if (header.next_offset().value <= next_ && rest_.empty())
        return fail(ErrorCode::kCorruptMessage, "a broker returns only earlier offsets");
      next_ = std::max(next_, header.next_offset().value);
      if (is_wanted) return batch;
    }
    return Buffer();
  }

 private:
  Status fetch() {
    BrokerId leader = std::exchange(leader_, kNoBroker);
    if (leader == kNoBroker) {
      TRY_ASSIGN(const TopicInfo topic, existing_topic(cluster_, logs_.name.topic));
      const PartitionInfo* partition = topic.partition(logs_.name.partition);
      if (!partition || !partition->has_leader())
        return fail(ErrorCode::kLeaderNotAvailable, "it has no leader");
      leader = partition->leader;
    }
    protocol::FetchRequest request{.max_wait_ms = 500, .min_bytes = 1};
    request.topics.push_back(
        {.topic = logs_.name.topic,
         .partitions = {
             {.partition = logs_.name.partition, .fetch_offset = next_, .partition_max_bytes = 4 << 20}}});
    TRY_ASSIGN(const auto reply, cluster_.ask_broker(leader, request, std::nullopt, {4, 12}));
    for (const auto& topic : reply->responses) {
      for (const auto& data : topic.partitions) {
        if (data.error_code != 0)
          return std::unexpected(answer_error(fmt::format("offset {}", next_), data.error_code));
        const Buffer records = Buffer::copy_of(data.records ? data.records->bytes() : Bytes());
        TRY_ASSIGN(const auto batches,
                   mirror::read_source_batches(records, {.end = Offset(data.high_watermark)}, Offset(0),
                                               LeaderEpoch(0)));
        rest_ = batches.fresh;
      }
    }
    if (rest_.empty())
      return fail(ErrorCode::kOffsetNotAvailable, fmt::format("no records came for offset {}", next_));
    leader_ = leader;
    return {};
  }

  Cluster& cluster_;
  const ComparedLogs& logs_;
  BrokerId leader_;
  int64_t next_;
  Buffer rest_;
};

// Reads a log's records in the compared range, one batch at a time.
class RecordDigests {
 public:
  RecordDigests(Cluster& cluster, BrokerId leader, const ComparedLogs& logs)
      : batches_(cluster, leader, logs), logs_(logs), next_(logs.from) {}

  // Takes the next batch if all earlier records were compared. Returns it, or an empty one.
  Result<Bytes> peek_batch() {
    if (!records_.empty()) return Bytes();
    if (batch_.empty()) {
      TRY_ASSIGN(batch_, batches_.next());
    }
    return Bytes(batch_);
  }
  void skip_batch() { next_ = BatchHeader(std::exchange(batch_, {}).data()).next_offset().value; }

  // Its offset and digest. After the last one, the offset is the end of the range.
  Result<std::pair<int64_t, uint64_t>> next() {
    while (records_.empty()) {
      TRY_ASSIGN(const Bytes batch, peek_batch());
      if (batch.empty()) return std::pair(logs_.to, uint64_t{0});
      TRY(decode(BatchHeader(batch.data())));
      skip_batch();
    }
    const auto record = records_.front();
    records_.pop_front();
    return record;
  }

 private:
  Status decode(const BatchHeader& batch) {
    const int64_t transaction = batch.is_transactional() ? batch.producer_id().value : -1;
    const RecordsOutcome outcome = reader_.for_each(batch, [&](const RecordView& record) {
      if (record.offset.value >= next_ && record.offset.value < logs_.to)
        records_.emplace_back(record.offset.value,
                              absl::HashOf(mirror::digest_of(record), batch.is_control(), transaction));
      return Visit::kNext;
    });
    if (outcome.ok()) return {};
    return fail(ErrorCode::kCorruptMessage,
                fmt::format("cannot read the batch at offset {}", batch.base_offset().value));
  }

  BatchStream batches_;
  const ComparedLogs& logs_;
  RecordReader reader_{RecordLimits::stored()};
  Buffer batch_;
  int64_t next_;  // a batch may repeat the records below it
  std::deque<std::pair<int64_t, uint64_t>> records_;
};

// Takes the keys whose hash leaves the remainder `index` when it is divided by `count`.
struct KeyShare {
  uint64_t index = 0, count = 1;
};
using LastValues =
    absl::flat_hash_map<uint64_t, std::pair<int64_t, uint64_t>>;  // offset and digest, by the key's hash
constexpr size_t kMostKeysAtOnce = 7'000'000;

Result<LastValues> read_last_values(Cluster& cluster, const ComparedLogs& logs, KeyShare share) {
  LastValues values;
  std::string trimmed;
  client::Reader reader(cluster, {.read_committed = true}, {{logs.name, {logs.from, logs.to}}});
  const auto take = [&](const std::string&, int32_t, const RecordView& record) {
    const uint64_t key = absl::HashOf(as_text(record.key.value_or(Bytes())));
    if (!record.key || key % share.count != share.index) return true;
    if (record.value)
      values[key] = {record.offset.value, mirror::digest_of(record)};
    else
      values.erase(key);
    return values.size() < kMostKeysAtOnce;
  };
  while (logs.from < logs.to && !reader.finished() && values.size() < kMostKeysAtOnce)
    TRY(reader.poll(take, [&](const std::string& warning) { trimmed = warning; }));
  if (!trimmed.empty()) return fail(ErrorCode::kOffsetOutOfRange, trimmed);
  return values;
}

int64_t first_unmatched(const LastValues& values, const LastValues& others) {
  int64_t first = INT64_MAX;
  for (const auto& [key, value] : values)
    if (const auto other = others.find(key); other == others.end() || other->second != value)
      first = std::min(first, value.first);
  return first;
}

}  // namespace

Result<std::optional<std::string>> compare_all_records(const ComparedLogs& logs) {
  for (RecordDigests source(logs.source, logs.source_leader, logs),
       local(logs.local, logs.local_leader, logs);
       ;) {
    TRY_ASSIGN(const Bytes their_batch, source.peek_batch());
    TRY_ASSIGN(const Bytes our_batch, local.peek_batch());
    if (!our_batch.empty() && equal(our_batch, their_batch)) {  // the usual case needs no decompression
      source.skip_batch();
      local.skip_batch();
      continue;
    }
    TRY_ASSIGN(const auto theirs, source.next());
    TRY_ASSIGN(const auto ours, local.next());
    if (theirs.first < ours.first) return fmt::format("offset {} is only in the source", theirs.first);
    if (ours.first < theirs.first) return fmt::format("offset {} is only in the copy", ours.first);
    if (ours != theirs) return fmt::format("the records at offset {} differ", ours.first);
    if (ours.first == logs.to) return std::nullopt;
  }
}

Result<std::optional<std::string>> compare_last_values(const ComparedLogs& logs) {
  int64_t first = INT64_MAX;
  for (std::vector<KeyShare> shares(1); !shares.empty();) {
    const KeyShare share = shares.back();
    shares.pop_back();
    TRY_ASSIGN(const LastValues theirs, read_last_values(logs.source, logs, share));
    TRY_ASSIGN(const LastValues ours, read_last_values(logs.local, logs, share));
    if (std::max(theirs.size(), ours.size()) >= kMostKeysAtOnce)
      shares.insert(shares.end(),
                    {{share.index, share.count * 2}, {share.index + share.count, share.count * 2}});
    else
      first = std::min({first, first_unmatched(theirs, ours), first_unmatched(ours, theirs)});
  }
  if (first == INT64_MAX) return std::nullopt;
  return fmt::format("the key at offset {} has another last value", first);
}

}  // namespace moldau::cli
