#include "sim/undo/point_check.h"

#include <fmt/format.h>

#include <algorithm>

#include "record/batch_walk.h"
#include "record/control_record.h"
#include "sim/transactions/transactional_producer.h"

namespace moldau::sim {
namespace {

// The batches between the partition's start and end.
Result<std::string> saved_batches(backup::Bucket& bucket, const auto& partition) {
  const Offset start(partition.start), end(partition.end);
  std::string batches;
  const auto add = [&](std::span<const backup::Chunk> chunks) {
    for (const backup::Chunk& chunk : chunks) {
      BatchWalk walk(chunk.batches);
      for (NextBatch next = walk.next(); next.whole(); next = walk.next())
        if (next.header().next_offset() > start && next.header().base_offset() < end)
          batches += as_text(next.bytes);
    }
    return Status();
  };
  const auto refuse = [](const backup::Damage& damage) -> Status { return invalid_request(damage.cause); };
  TRY_ASSIGN(const backup::ListedIndexes indexes, backup::list_indexes(bucket));
  const auto& chain = partition.chain;
  TRY(backup::visit_chunks(bucket, indexes,
                           {{chain.chain_id, {"", start, end, chain.first_index, chain.last_index}}},
                           {add, refuse}));
  return batches;
}

// Compaction removes batches, also that of a mirror's source before they are copied.
bool may_be_absent(Offset from, Offset to, const PartitionLedger& ledger) {
  const int64_t first = std::max(from.value, ledger.cleaned_below());
  const auto next = std::ranges::lower_bound(ledger.committed(), first, {},
                                             [](const auto& committed) { return committed.batch.last; });
  return first >= to.value || (next != ledger.committed().end() && next->batch.base >= to.value);
}

Status compare_with_log(Bytes batches, Offset start, Offset end, const PartitionLedger& ledger) {
  BatchWalk walk(batches);
  for (NextBatch next = walk.next(); next.whole(); next = walk.next()) {
    const ShadowBatch batch = shadow_of(next.header());
    const ShadowBatch* committed = ledger.committed_at(batch.last);
    if (!may_be_absent(start, Offset(batch.base), ledger)) break;
    if (batch.last >= ledger.cleaned_below() && (!committed || committed->crc != batch.crc))
      return invalid_request(fmt::format("offset {} is not what the cluster has committed", batch.last));
    start = Offset(batch.last + 1);
  }
  if (may_be_absent(start, end, ledger)) return {};
  return invalid_request(fmt::format("offset {} is missing", start.value));
}

SavedTransactions saved_transactions(Bytes batches) {
  SavedTransactions saved;
  std::map<ProducerId, std::set<TransactionNumber>> open;
  RecordReader reader;
  BatchWalk walk(batches);
  for (NextBatch next = walk.next(); next.whole(); next = walk.next()) {
    const BatchHeader batch = next.header();
    reader.for_each(batch, [&](const RecordView& record) {
      std::set<TransactionNumber>& own = open[batch.producer_id()];
      if (batch.is_control()) {
        const auto marker =
            parse_end_transaction(record.key.value_or(Bytes()), record.value.value_or(Bytes()));
        if (marker && marker->commit) saved.committed.merge(own);
        own.clear();
      } else if (const TransactionNumber transaction = transaction_of(record); transaction.number > 0) {
        own.insert(transaction);
        saved.written.insert(transaction);
      }
      return Visit::kNext;
    });
  }
  return saved;
}

// Each producer commits its transaction's number as the position in one partition. A point cuts that off at the partition's end.
void check_positions(InvariantReport& report, const backup::Point& point, const auto& topic,
                     const std::vector<SavedTransactions>& saved) {
  std::map<int32_t, int64_t> positions, expected;
  for (const auto& group : point.groups)
    if (group.name == kTransactionGroup)
      for (const auto& position : group.positions) positions[position.partition_index] = position.offset;
  const auto end_of = [&](int32_t producer) {
    return topic.partitions.at(static_cast<size_t>(producer)).end;
  };
  for (const auto& [producer, number] : saved.front().committed)
    expected[producer] = std::min<int64_t>(number, end_of(producer));
  if (point.is_atomic && (positions != expected || saved.front().committed != saved.back().committed))
    report.violate("whole transactions",
                   fmt::format("the partitions have {} and {} transactions, and the positions are {}",
                               saved.front().committed.size(), saved.back().committed.size(),
                               positions == expected ? "theirs" : "others"));
  for (size_t i = 0; i < saved.size(); ++i)
    for (const auto& [producer, number] : positions)
      if (!topic.partitions[i].is_behind && number < end_of(producer) &&
          !saved[i].written.contains({producer, static_cast<int32_t>(number)}))
        report.violate("skipped input",
                       fmt::format("partition {} lacks transaction {} of producer {}", i, number, producer));
}

}  // namespace

TransactionNumber transaction_of(const RecordView& record) {
  const Bytes value = record.value.value_or(Bytes());
  return {load_be<int32_t>(value.data()), load_be<int32_t>(value.data() + sizeof(int32_t))};
}

std::vector<SavedTransactions> check_point(ClusterWorld& cluster, backup::Bucket& bucket,
                                           const backup::Point& point) {
  std::vector<SavedTransactions> saved;
  const auto& ledgers = cluster.invariants().partitions();
  for (const auto& topic : point.topics) {
    int32_t index = 0;
    for (const auto& partition : topic.partitions) {
      const auto ledger = ledgers.find({topic.topic_id, PartitionId(index++)});
      const Result<std::string> batches = saved_batches(bucket, partition);
      Status same = batches ? Status() : std::unexpected(batches.error());
      if (same && ledger != ledgers.end())
        same = compare_with_log(as_bytes(*batches), Offset(partition.start), Offset(partition.end),
                                ledger->second);
      if (!same) {
        cluster.report().violate("whole points",
                                 fmt::format("{}-{}: {}", topic.name, index - 1, same.error().message));
        return {};
      }
      if (topic.name == kTransactionTopic) saved.push_back(saved_transactions(as_bytes(*batches)));
    }
    if (topic.name == kTransactionTopic) check_positions(cluster.report(), point, topic, saved);
  }
  return saved;
}

}  // namespace moldau::sim
