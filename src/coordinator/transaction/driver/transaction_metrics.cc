#include "coordinator/transaction/driver/transaction_metrics.h"

namespace moldau::metrics {
namespace {

struct TransactionFamily {
  std::string_view name, type, help;
  int64_t TransactionCounts::*value;
};

constexpr TransactionFamily kTransactionFamilies[] = {
    {"moldau_transactional_ids", "gauge", "transactional ids that this broker coordinates",
     &TransactionCounts::transactional_ids},
    {"moldau_transactions_open", "gauge", "transactions that are not decided yet", &TransactionCounts::open},
    {"moldau_transactions_ending", "gauge", "decided transactions whose markers are under way",
     &TransactionCounts::ending},
    {"moldau_transactions_committed_total", "counter", "completed commits", &TransactionCounts::committed},
    {"moldau_transactions_aborted_total", "counter", "completed aborts", &TransactionCounts::aborted},
    {"moldau_transactions_timed_out_total", "counter", "transactions that exceeded transaction.timeout.ms",
     &TransactionCounts::timed_out},
    {"moldau_transaction_marker_retries_total", "counter", "failed attempts to write a marker",
     &TransactionCounts::marker_retries},
    {"moldau_transaction_verification_failures_total", "counter",
     "first writes of a transaction that the coordinator did not confirm",
     &TransactionCounts::verification_failures},
};

void write_transactions(PrometheusText& out, const Scrape& scrape, std::span<const TransactionCounts> lanes) {
  if (!scrape.image->broker(scrape.node_id)) return;
  for (const TransactionFamily& family : kTransactionFamilies) {
    int64_t sum = 0;
    for (const TransactionCounts& lane : lanes) sum += lane.*family.value;
    out.family(family.name, family.type, family.help);
    out.sample().value(sum);
  }
}

}  // namespace

void add_transaction_metrics(Registry& registry, const TransactionCoordinator* coordinator) {
  const auto sample = [coordinator](size_t lane) {
    return coordinator ? coordinator->counts(lane) : TransactionCounts{};
  };
  registry.add_per_lane(registry.runtime().lanes(), sample, write_transactions);
}

}  // namespace moldau::metrics
