// LogReader: finds the bytes for one read of a log. log/log.h describes the call.
#pragma once
#include <memory>

#include "log/parts/log_parts.h"
#include "log/read/cold_read.h"

namespace moldau {

struct ReadRequest {
  Offset offset;
  int64_t max_bytes = 0;
  bool min_one_message = false;  // return one whole batch even if it is larger than max_bytes
  Offset upper_bound;  // exclusive: high watermark, last stable offset or log end; at most log end counts
  bool aborted_transactions = false;  // list those that overlap the range (READ_COMMITTED)
  // The lane's cache, which must outlive the attachment. A read at the tail makes the log copy its next small appends there.
  TailCache* tail_cache = nullptr;
  int64_t max_copied = 0;  // a range of at most this length may be returned as LogRead::copy
  // Lists only the aborted transactions, for records from `offset` to `upper_bound` that came from the remote tier.
  bool only_aborted = false;
};

inline constexpr int64_t kUnknownPosition = -1;

struct LogRead {
  // Bytes from the batch that contains `offset` (or the next one, where offsets have gaps) on; may end inside a batch, as
  // in Kafka. length == 0: nothing below the upper bound.
  io::FileRange range;
  Buffer copy;  // the bytes of `range` from the tail cache, or as they were verified; then it has no file
  Offset segment_base{0};               // with `position`: where `offset` is, Kafka's LogOffsetMetadata
  int64_t position = 0;                 // kUnknownPosition only if the range is empty
  int64_t first_batch_bytes = 0;        // of the first batch, all of it
  bool first_entry_incomplete = false;  // the first batch is larger than what was allowed
  Offset verified_end{0};               // after the last whole batch of the range, if that was verified
  std::vector<AbortedTransaction> aborted;
  // Not null: nothing above is valid yet, the answer needs the disk. Run it in the pool, then read(request, cold) again.
  std::shared_ptr<ColdRead> cold;
};

class LogReader {
 public:
  explicit LogReader(LogParts& log) : log_(log) {}
  Result<LogRead> read(const ReadRequest& request, const std::shared_ptr<ColdRead>& answered);

 private:
  class Verifier;

  void install(ColdRead& answered);
  // One search in one segment: from what an earlier ColdRead found, else from memory, else by making `cold` ask for it.
  template <class T, class Run>
  Search<T> search(size_t index, ColdRead* answered, const ColdQuestion& question,
                   std::shared_ptr<ColdRead>& cold, const Run& run);
  Search<std::optional<Located>> locate(size_t index, Offset target, ColdRead* answered,
                                        std::shared_ptr<ColdRead>& cold);
  Status collect_aborted(size_t index, const ReadRequest& request, ColdRead* answered, LogRead& out);
  Result<bool> read_segment(size_t index, const ReadRequest& request, Offset bound, ColdRead* answered,
                            LogRead& out);

  LogParts& log_;
};

}  // namespace moldau
