// BatchSlicer: leaves the records that a fetch has not acquired out of its batches, as compaction would. Owner: one lane.
//
// It keeps the latest batches unpacked, because the next fetches want their other records.
#pragma once
#include <list>

#include "ports/partitions.h"
#include "record/record_reader.h"
#include "share/window.h"

namespace moldau::delivery {

class BatchSlicer {
 public:
  // `batches` lie in `read`, and reach from the first acquired offset to the last. Empty: send them as they are.
  std::string slice(const TopicPartition& partition, const ports::FetchOutcome& read,
                    std::span<const LogBatch> batches, std::span<const AcquiredRange> acquired);
  void clear();

 private:
  struct Unpacked {
    TopicPartition partition;
    std::string header;  // of the stored batch, with its offset and its checksum
    std::string plain = {};
    std::vector<RecordView> records = {};  // in `plain`; none if the batch is too large or unreadable

    size_t bytes() const {
      return sizeof(Unpacked) + header.size() + plain.size() + (records.size() * sizeof(RecordView));
    }
  };

  const Unpacked& unpack(const TopicPartition& partition, const ports::FetchOutcome& read,
                         const LogBatch& batch);

  std::list<Unpacked> recent_;  // the latest first
  size_t bytes_ = 0;
};

}  // namespace moldau::delivery
