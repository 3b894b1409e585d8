// TransactionLedger: what the transactional clients of a run have requested and read, and the rules for it.
//
//   aborted read         a record was read although no commit of its transaction had been requested, or the commit was refused
//   duplicate read       a partition returned a producer's transactions twice or out of order
//   lost commit          a commit was acknowledged, and no partition has its records
//   torn transaction     only some of a transaction's records, or its records or its offset without the other, are visible
//
// Each producer numbers its transactions from 1, and writes one record of each to every partition. Pure.
#pragma once
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/history/ledger_fault.h"

namespace moldau::sim {

inline constexpr int32_t kTransactionPartitions = 2;

struct TransactionNumber {
  int32_t producer = 0;
  int32_t number = 0;
  auto operator<=>(const TransactionNumber&) const = default;
};

class TransactionLedger {
 public:
  using Fault = LedgerFault;

  void on_commit_requested(TransactionNumber transaction) { requested_.insert(transaction); }
  void on_commit_acknowledged(TransactionNumber transaction) { acknowledged_.insert(transaction); }
  // The only request for the commit got an error that says that the transaction was aborted.
  void on_commit_refused(TransactionNumber transaction) { refused_.insert(transaction); }
  // The group's offset for the producer was this transaction's number.
  void on_offset_fetched(TransactionNumber transaction) { fetched_.insert(transaction); }
  // By a read_committed consumer.
  void on_read(int32_t partition, TransactionNumber transaction);
  // After all transactions have ended and all partitions were read. `offsets` has the group's offset for each producer, which
  // commits the number of its transaction there, or -1.
  void check_end(const std::map<int32_t, int64_t>& offsets);

  const std::vector<Fault>& faults() const { return faults_; }

 private:
  std::set<TransactionNumber> requested_, acknowledged_, refused_, fetched_;
  std::map<TransactionNumber, int32_t> reads_;                  // in how many partitions
  std::map<std::pair<int32_t, int32_t>, int32_t> last_number_;  // by partition and producer
  std::vector<Fault> faults_;
};

}  // namespace moldau::sim
