// RecordScan: what the searches in both directions share during one call: the page, the work done, and the failures.
#pragma once
#include <algorithm>

#include "console/api/records/record_search.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"

namespace moldau::console {

inline constexpr int32_t kMaxPartitionFetchBytes = 1 << 20;
inline constexpr size_t kMaxPartitionsPerRound = 500;
// A log returns nothing for a moment while it moves between directories. One that stays silent for this long has no records.
inline constexpr Duration kEmptyLogWait = std::chrono::milliseconds(400);

inline int32_t larger_fetch(int32_t bytes) {
  return std::min(bytes * 4, kMaxPartitionFetchBytes);
}

inline json::Object position_to_json(int32_t partition, int64_t offset) {
  return {{"partition", partition}, {"offset", offset}};
}

class RecordScan {
 public:
  struct Range {
    int32_t partition = 0;
    int64_t first = 0, last = 0;
  };

  RecordScan(RecordSource& source, const RecordQuery& query, const SearchLimits& limits,
             RecordPage::Keep keep);

  // The limits apply only after this call (RS2).
  void apply_limits() { limits_apply_ = true; }
  bool may_read() const;
  bool may_fetch() const;

  int32_t first_fetch_bytes(size_t partitions) const;
  std::vector<RecordSource::Data> fetch(std::span<const RecordSource::Part> parts, Duration max_wait);
  // Only a fetch needs the right to read. Without one, the response would depend on whether there are records.
  void check_read_access(int32_t partition, int64_t end);

  // Offers the batch's matches within `range` to the page, until `accepts` refuses a record.
  void read(const NextBatch& batch, Range range, const std::function<bool(const RecordView&)>& accepts);
  // Warns of a batch with a wrong checksum. Returns the last offset that it is known to hold.
  int64_t skip_corrupt(int32_t partition, const NextBatch& batch);
  void skip_empty(Range range);
  void note_failure(int32_t partition, ErrorCode error);

  RecordPage& page() { return page_; }
  const RecordPage& page() const { return page_; }
  Warnings& warnings() { return warnings_; }
  Result<json::Object> result(json::Array positions, int64_t remaining, json::Array older);

 private:
  bool is_denied() const { return failed_.contains(ErrorCode::kTopicAuthorizationFailed); }

  RecordSource& source_;
  const RecordQuery& query_;
  const SearchLimits& limits_;
  const client::TextSearch filter_;
  const Instant deadline_;
  RecordPage page_;
  RecordReader reader_;
  Warnings warnings_;
  std::map<ErrorCode, std::vector<int32_t>> failed_;
  int64_t fetched_bytes_ = 0, decoded_bytes_ = 0, scanned_ = 0;
  bool limits_apply_ = false;
};

}  // namespace moldau::console
