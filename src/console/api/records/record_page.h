// RecordPage: the records of one response to readRecords, merged by time and bounded in number and bytes. Pure.
//
// Invariants
//   RP1  it holds at most `limit` records, and at most kMaxPageBytes of JSON unless it holds only one
//   RP2  each partition keeps its order, whatever its timestamps are
//   RP3  of the records offered for a partition, it holds the first ones (Keep::kOldest) or the last ones (Keep::kNewest)
#pragma once
#include <functional>
#include <limits>
#include <map>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "base/json/json.h"
#include "client/text_search.h"
#include "console/api/warnings.h"
#include "formats/serde/serde.h"
#include "record/record.h"

namespace moldau::console {

inline constexpr size_t kMaxPageBytes = 4 << 20;
inline constexpr size_t kMaxDataBytes = 64 << 10;  // of a key, a value or a header's value
inline constexpr size_t kMaxShownHeaders = 100;
inline constexpr size_t kMaxHeaderKeyBytes = 1024;
inline constexpr size_t kMaxHeaderValuesBytes = 256 << 10;  // of one record together

struct RecordPresentation {
  std::function<registry::Decoding(const RecordView&, registry::Part)> decode =
      [](const RecordView&, registry::Part) { return registry::Decoding(); };
  size_t max_bytes = kMaxDataBytes;  // of a key or a value, and of its decoded text
};

// Whether the key, the value or a header contains `lower_text`, ignoring the case of ASCII letters.
// If a key or a value can be decoded, its decoded text counts instead of its bytes.
bool record_contains(const RecordView& record, const client::TextSearch& search,
                     const RecordPresentation& presentation = {});

class RecordPage {
 public:
  enum class Keep { kOldest, kNewest };

  RecordPage(Keep keep, size_t limit, RecordPresentation presentation = {})
      : keep_(keep), limit_(limit), presentation_(std::move(presentation)) {}

  // Offer each partition's records in their order. A record may be dropped at once or later, for a better one.
  void offer(int32_t partition, const RecordView& record);
  // The next records of the partition precede all that were offered so far.
  void step_back(int32_t partition);
  // Whether the page is full, and a record with this timestamp is too new (Keep::kOldest) or too old for it.
  bool excludes(WallMs timestamp) const;
  // The lowest offset of the partition that was offered and dropped.
  std::optional<int64_t> first_dropped(int32_t partition) const;
  std::optional<int64_t> last_dropped(int32_t partition) const;
  size_t count_of(int32_t partition) const;
  // The oldest first.
  json::Array take_records(Warnings& warnings);

 private:
  struct Order {
    WallMs time = 0;   // the largest timestamp of the partition so far, for RP2
    int64_t step = 0;  // falls with each step_back()
    int64_t rank = 0;  // in its partition, so that partitions with equal timestamps take turns
    int32_t partition = 0;
    auto operator<=>(const Order&) const = default;
  };
  struct Entry {
    json::Object record;
    int64_t offset = 0;
    size_t bytes = 0;
    int32_t headers = 0;
  };
  struct Offered {                                         // of one partition
    std::optional<Order> first, last;                      // of the current step
    WallMs max_time = std::numeric_limits<WallMs>::max();  // the lowest time of the steps before it, for RP2
    int64_t step = 0;
    size_t held = 0;
    std::optional<int64_t> first_dropped, last_dropped;
  };

  Order next_order(int32_t partition, WallMs timestamp);
  Entry entry_of(int32_t partition, const RecordView& record) const;
  bool is_worse(const Order& one, const Order& other) const;
  std::map<Order, Entry>::const_iterator worst() const;
  void note_dropped(const Order& order, int64_t offset);

  Keep keep_;
  size_t limit_;
  RecordPresentation presentation_;
  std::map<Order, Entry> entries_;
  size_t bytes_ = 0;
  std::optional<Order> best_dropped_;  // nothing worse may enter, for RP3
  std::unordered_map<int32_t, Offered> offered_;
};

}  // namespace moldau::console
