#include "admin/transaction_metrics.h"

namespace moldau::admin {
namespace {

using metrics::TransactionCounts;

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

}  // namespace

void write_transactions(metrics::PrometheusText& out, const NodeSample& sample) {
  if (!sample.image->broker(sample.node_id)) return;
  for (const TransactionFamily& family : kTransactionFamilies) {
    int64_t sum = 0;
    for (const LaneSample& lane : sample.lanes) sum += lane.transactions.*family.value;
    out.family(family.name, family.type, family.help);
    out.sample().value(sum);
  }
  int64_t late = 0;
  out.family("kafka_cluster_partition_laststableoffsetlag", "gauge",
             "offsets below the high watermark that read_committed consumers cannot read yet; absent if 0");
  for (const LaneSample& lane : sample.lanes) {
    for (const PartitionSample& partition : lane.partitions) {
      late += partition.has_late_transaction ? 1 : 0;
      const TopicImage* topic = partition.unstable > 0 ? sample.image->topic(partition.id.topic_id) : nullptr;
      if (!topic) continue;
      out.sample()
          .label("topic", topic->name)
          .label("partition", int64_t{partition.id.partition.value})
          .value(partition.unstable);
    }
  }
  out.family(
      "kafka_server_replicamanager_partitionswithlatetransactionscount", "gauge",
      "led partitions with a transaction that has been idle for transaction.max.timeout.ms and 5 minutes");
  out.sample().value(late);
}

}  // namespace moldau::admin
