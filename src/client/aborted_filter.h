// AbortedFilter: which batches of one partition in a Fetch response belong to aborted transactions.
#pragma once
#include <algorithm>
#include <set>
#include <vector>

#include "protocol/messages/fetch.h"
#include "record/record_reader.h"

namespace moldau::client {

class AbortedFilter {
 public:
  explicit AbortedFilter(const protocol::FetchResponse::PartitionData& data) {
    if (data.aborted_transactions) rest_ = *data.aborted_transactions;
    std::ranges::sort(rest_, {}, &protocol::FetchResponse::AbortedTransaction::first_offset);
  }
  // Also true for a control batch. Call it with the batches in their order.
  bool drops(const BatchHeader& batch) {
    while (next_ < rest_.size() && rest_[next_].first_offset <= batch.last_offset().value)
      aborted_.insert(rest_[next_++].producer_id);
    if (batch.is_control()) {
      if (!is_commit(batch)) aborted_.erase(batch.producer_id().value);
      return true;
    }
    return batch.is_transactional() && aborted_.contains(batch.producer_id().value);
  }

 private:
  static bool is_commit(const BatchHeader& batch) {
    bool commit = false;
    RecordReader reader(RecordLimits::stored());
    reader.for_each(batch, [&](const RecordView& record) {
      // The key of a control record: int16 version, int16 type; 0 is abort, 1 is commit.
      commit = record.key && record.key->size() >= 4 && load_be<int16_t>(record.key->data() + 2) == 1;
      return Visit::kStop;
    });
    return commit;
  }

  std::vector<protocol::FetchResponse::AbortedTransaction> rest_;
  size_t next_ = 0;
  std::set<int64_t> aborted_;
};

}  // namespace moldau::client
