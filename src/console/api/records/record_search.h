// search_records: one call of readRecords. It decides what to fetch, what to return and where the next call continues.
// All I/O and the clock are behind RecordSource.
//
// Invariants
//   RS1  the returned records of a partition are all its matches between the start and the returned position (`older`, if
//        the call reads backwards), except for those that a warning names
//   RS2  a call does at least one fetch and reads at least one batch, so repeated calls reach the end
//   RS3  beyond that it stops at SearchLimits; memory holds one round of fetches, one record and the page
#pragma once
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/json/json.h"
#include "client/topics.h"
#include "console/api/records/field_filter.h"
#include "console/api/records/record_page.h"
#include "protocol/messages/fetch.h"

namespace moldau::console {

inline constexpr int64_t kMaxTimestampQuery = -3;  // of ListOffsets (KIP-734)

// A partition whose leader was away has no offset for `newest` or `time` yet. Its position is negative and stands for that start.
inline constexpr int64_t kNewestPosition = -1;
constexpr int64_t time_position(WallMs time) {
  return -2 - time;
}

struct RecordQuery {
  enum class Start { kNewest, kOldest, kOffset, kTime, kPositions, kBefore };

  Start start = Start::kOldest;
  int64_t offset = 0;
  WallMs time = 0;
  std::map<int32_t, int64_t> positions;
  std::vector<int32_t> partitions;  // to search, ascending
  std::string filter;
  bool read_committed = false;
  size_t limit = 50;
  size_t rotation =
      0;  // picks the partition that is read first; it varies, so that a call's limits do not always cut off the same ones
  bool is_tiered = false;
  RecordPresentation presentation = {};
  std::vector<FieldCondition> where = {};
};

struct SearchLimits {
  Duration time = std::chrono::milliseconds(1500);
  int64_t fetched_bytes = 32 << 20;
  int64_t decoded_bytes = 128 << 20;
  int32_t round_bytes = 4 << 20;  // of one round of fetches; each leader may exceed its share by one batch
  // A compressed batch is skipped from the record that exceeds one of these.
  int32_t record_bytes = 16 << 20;
  int64_t batch_bytes = 64 << 20;
};

// The partitions of one topic, at the query's isolation level.
class RecordSource {
 public:
  using Data = protocol::FetchResponse::PartitionData;
  struct Part {
    int32_t partition = 0;
    int64_t offset = 0;
    int32_t max_bytes = 0;
  };

  virtual ~RecordSource() = default;
  // As ListOffsets, in the order of `partitions`.
  virtual std::vector<client::FoundOffset> offsets(std::span<const int32_t> partitions,
                                                   int64_t timestamp) = 0;
  // As Fetch, in the order of `parts`. The records stay valid until the next fetch.
  virtual std::vector<Data> fetch(std::span<const Part> parts, int32_t max_bytes, Duration max_wait) = 0;
  virtual Instant now() const = 0;
};

// The schema RecordPage. The only error is TOPIC_AUTHORIZATION_FAILED, without a message.
Result<json::Object> search_records(RecordSource& source, const RecordQuery& query,
                                    const SearchLimits& limits = {});

}  // namespace moldau::console
