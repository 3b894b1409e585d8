#include "sim/history/transaction_ledger.h"

#include <fmt/format.h>

namespace moldau::sim {
namespace {

std::string transaction_text(TransactionNumber transaction) {
  return fmt::format("transaction {} of producer {}", transaction.number, transaction.producer);
}

}  // namespace

void TransactionLedger::on_read(int32_t partition, TransactionNumber transaction) {
  const std::string what =
      fmt::format("{} was read in partition {}", transaction_text(transaction), partition);
  if (!requested_.contains(transaction)) faults_.push_back({"aborted read", what});
  int32_t& last = last_number_[{partition, transaction.producer}];
  if (transaction.number <= last)
    faults_.push_back({"duplicate read", fmt::format("{} after {}", what, last)});
  last = transaction.number;
  ++reads_[transaction];
}

void TransactionLedger::check_end(const std::map<int32_t, int64_t>& offsets) {
  for (const TransactionNumber& transaction : acknowledged_)
    if (!reads_.contains(transaction)) faults_.push_back({"lost commit", transaction_text(transaction)});
  for (const TransactionNumber& transaction : refused_) {
    if (reads_.contains(transaction))
      faults_.push_back(
          {"aborted read", transaction_text(transaction) + " was read, and its commit was refused"});
  }
  for (const TransactionNumber& transaction : fetched_) {
    if (!reads_.contains(transaction))
      faults_.push_back(
          {"torn transaction", transaction_text(transaction) + " has an offset and no records"});
  }
  for (const auto& [transaction, partitions] : reads_) {
    if (partitions < kTransactionPartitions)
      faults_.push_back({"torn transaction", transaction_text(transaction) + " is missing in a partition"});
  }
  for (const auto& [producer, offset] : offsets) {
    const auto last = last_number_.find({0, producer});
    const int64_t expected = last == last_number_.end() ? -1 : last->second;
    if (offset == expected) continue;
    faults_.push_back(
        {"torn transaction", fmt::format("the offset of producer {} is {}, its last transaction {}", producer,
                                         offset, expected)});
  }
}

}  // namespace moldau::sim
