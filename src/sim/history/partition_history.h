// PartitionHistory: the part of check_history() that looks at one partition: what was sent to it, and what was read.
#pragma once
#include <map>
#include <unordered_map>

#include "sim/history/history_checker.h"

namespace moldau::sim {

class HistoryFaults {
 public:
  void add(std::string reason, std::string text) {
    if (faults_.size() < kMostHistoryFaults) faults_.push_back({std::move(reason), std::move(text)});
  }
  std::vector<HistoryFault> take() { return std::move(faults_); }

 private:
  std::vector<HistoryFault> faults_;
};

struct SentBatch {
  enum class Outcome : uint8_t { kOpen, kAcked, kDelivered, kRefused, kUnknown };
  int32_t client = 0;
  int32_t partition = 0;
  int32_t transaction = 0;
  int8_t acks = -1;
  bool exactly_once = true;
  size_t sent_at = 0;  // indexes of events
  Outcome outcome = Outcome::kOpen;
  int32_t attempts = 1;
  int64_t offset = -1;       // acked
  int64_t must_exceed = -1;  // what had been acknowledged when it was sent
  std::vector<int64_t> values = {};

  bool is_promised() const { return outcome == Outcome::kAcked && acks == -1; }
  bool once() const { return exactly_once || attempts == 1; }
};

class PartitionHistory {
 public:
  struct Batches {  // of all partitions
    std::vector<SentBatch> all;
    struct Place {
      size_t batch = 0;
      size_t index = 0;
    };
    std::unordered_map<int64_t, Place> by_value;
    std::unordered_map<int64_t, int32_t> epoch_of;  // value -> the epoch that it was seen with
  };
  PartitionHistory(int32_t partition, Batches& batches, HistoryFaults& faults)
      : partition_(partition), batches_(batches), faults_(faults) {}

  void sent(SentBatch& batch);
  void acked(SentBatch& batch, int64_t offset);
  void seek(int32_t client, int64_t offset) { next_[client] = offset; }

  struct Asked {  // a poll or a list
    int32_t client = 0;
    int64_t offset = -1;
    int32_t epoch = -1;
    int64_t least_end = -1;        // in this epoch
    int64_t least_end_up_to = -1;  // in this or an earlier one
  };
  Asked ask(int32_t client, int64_t offset, int32_t epoch);
  void polled(const Asked& asked, const HistoryEvent& event, size_t now);
  void listed(const Asked& asked, int64_t end);
  void ended(int64_t end) { end_ = std::max(end_, end); }
  // Once all is told.
  void finish();

  bool was_seen(int64_t value) const { return offset_of_.contains(value); }
  bool is_complete() const { return end_ >= 0; }

 private:
  void see(const SeenRecord& record, size_t now);
  void check_promise(const SentBatch& batch);
  void check_batch_is_whole(const SentBatch& batch);
  std::string where() const;

  const int32_t partition_;
  Batches& batches_;
  HistoryFaults& faults_;
  std::map<int64_t, int64_t> value_at_;             // seen
  std::unordered_map<int64_t, int64_t> offset_of_;  // seen
  std::map<int64_t, int64_t> promised_at_;          // offset -> value, acknowledged
  std::map<int32_t, int64_t> next_;                 // client -> the offset that its next poll begins at
  int64_t promised_ = -1;                           // highest offset
  std::map<int32_t, int64_t> promised_in_;  // epoch -> highest offset that its leader itself has acknowledged
  std::map<int32_t, int64_t> told_in_;      // epoch -> highest end
  std::map<int32_t, std::map<size_t, int64_t>> acked_of_;  // client -> when sent -> offset
  int64_t end_ = -1;
};

}  // namespace moldau::sim
