#include "cli/mirror/log_comparison.h"

#include <absl/container/flat_hash_map.h>
#include <fmt/format.h>

#include <deque>

#include "mirror/record_digest.h"
#include "record/record_reader.h"

namespace moldau::cli {
namespace {

// The batches of one read. With `read_committed`, it skips markers and aborted batches.
class BatchStream {
 public:
  BatchStream(LogFetcher& fetcher, size_t index)
      : fetcher_(fetcher), index_(index), read_(fetcher.read(index)), next_(read_.from) {}

  // Empty at the end. It skips batches without records.
  Result<Buffer> next() {
    while (next_ < read_.to) {
      if (!fetched_ || fetched_->batches.empty()) {
        TRY_ASSIGN(fetched_, fetcher_.fetch(index_, next_));
      }
      Buffer& rest = fetched_->batches;
      const BatchHeader header(rest.data());
      Buffer batch = rest.slice(0, header.size());
      rest = rest.slice(batch.size(), rest.size() - batch.size());
      const bool is_dropped = read_.read_committed && fetched_->aborted.drops(header);
      const bool is_wanted = header.next_offset().value > next_ && header.base_offset().value < read_.to &&
                             header.record_count() > 0 && !is_dropped;
      if (header.next_offset().value <= next_ && rest.empty())
        return fail(ErrorCode::kCorruptMessage, "a broker returns only earlier offsets");
      next_ = std::max(next_, header.next_offset().value);
      if (is_wanted) return batch;
    }
    return Buffer();
  }

 private:
  LogFetcher& fetcher_;
  const size_t index_;
  const LogFetcher::Read& read_;
  int64_t next_;
  std::optional<LogFetcher::Fetched> fetched_;
};

Status check_decoded(const BatchHeader& batch, const RecordsOutcome& outcome) {
  if (outcome.ok()) return {};
  return fail(ErrorCode::kCorruptMessage,
              fmt::format("cannot read the batch at offset {}", batch.base_offset().value));
}

// Reads a log's records in the compared range, one batch at a time.
class RecordDigests {
 public:
  RecordDigests(LogFetcher& fetcher, size_t index)
      : batches_(fetcher, index), to_(fetcher.read(index).to), next_(fetcher.read(index).from) {}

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
      if (batch.empty()) return std::pair(to_, uint64_t{0});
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
      if (record.offset.value >= next_ && record.offset.value < to_)
        records_.emplace_back(record.offset.value,
                              absl::HashOf(mirror::digest_of(record), batch.is_control(), transaction));
      return Visit::kNext;
    });
    return check_decoded(batch, outcome);
  }

  BatchStream batches_;
  const int64_t to_;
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

Result<LastValues> read_last_values(LogFetcher& fetcher, size_t index, KeyShare share) {
  LastValues values;
  int64_t next = fetcher.read(index).from;  // a batch may repeat the records below it
  const auto take = [&](const RecordView& record) {
    if (record.offset.value < next || record.offset.value >= fetcher.read(index).to) return Visit::kNext;
    next = record.offset.value + 1;
    const uint64_t key = absl::HashOf(as_text(record.key.value_or(Bytes())));
    if (!record.key || key % share.count != share.index) return Visit::kNext;
    if (record.value)
      values[key] = {record.offset.value, mirror::digest_of(record)};
    else
      values.erase(key);
    return values.size() < kMostKeysAtOnce ? Visit::kNext : Visit::kStop;
  };
  RecordReader reader(RecordLimits::stored());
  for (BatchStream batches(fetcher, index); values.size() < kMostKeysAtOnce;) {
    TRY_ASSIGN(const Buffer batch, batches.next());
    if (batch.empty()) break;
    const BatchHeader header(batch.data());
    TRY(check_decoded(header, reader.for_each(header, take)));
  }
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
  for (RecordDigests source(logs.source, logs.index), local(logs.local, logs.index);;) {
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
    if (ours.first == logs.local.read(logs.index).to) return std::nullopt;
  }
}

Result<std::optional<std::string>> compare_last_values(const ComparedLogs& logs) {
  int64_t first = INT64_MAX;
  for (std::vector<KeyShare> shares(1); !shares.empty();) {
    const KeyShare share = shares.back();
    shares.pop_back();
    TRY_ASSIGN(const LastValues theirs, read_last_values(logs.source, logs.index, share));
    TRY_ASSIGN(const LastValues ours, read_last_values(logs.local, logs.index, share));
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
