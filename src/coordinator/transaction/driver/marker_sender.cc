#include "coordinator/transaction/driver/marker_sender.h"

#include <fmt/format.h>

#include <tuple>

#include "base/backoff.h"
#include "base/planted_bug.h"
#include "base/simulation_hooks.h"
#include "protocol/messages/write_txn_markers.h"

namespace moldau {
namespace {

using protocol::WriteTxnMarkersRequest;
using protocol::WriteTxnMarkersResponse;

constexpr size_t kMaxMarkersPerRequest = 10'000;
// Without jitter, the markers of a failed request share their next request.
constexpr Backoff kMarkerBackoff{std::chrono::milliseconds(10), std::chrono::milliseconds(640), 0};
constexpr int kFailuresBeforeWarning = 30;  // about 15 seconds: longer than a failover takes

ports::Kept<WriteTxnMarkersRequest> markers_request(const std::vector<PendingMarker>& items) {
  ports::Kept<WriteTxnMarkersRequest> request;
  auto& markers = request.message.markers;
  const PendingMarker::Transaction* current = nullptr;
  for (const PendingMarker& item : items) {
    if (std::exchange(current, item.transaction.get()) != item.transaction.get()) {
      const TransactionMarker& marker = item.transaction->marker;
      auto& added = markers.emplace_back();
      added.producer_id = marker.producer.id.value;
      added.producer_epoch = marker.producer.epoch.value;
      added.transaction_result = marker.commit;
      added.coordinator_epoch = marker.coordinator_epoch;
      added.transaction_version = static_cast<int8_t>(marker.transaction_version);
    }
    auto& topics = markers.back().topics;
    if (topics.empty() || topics.back().name != item.partition.topic)
      topics.emplace_back().name = request.arena.keep(item.partition.topic);
    topics.back().partition_indexes.push_back(item.partition.index);
  }
  return request;
}

// Kafka responds in an order of its own.
std::vector<ErrorCode> marker_errors(const std::vector<PendingMarker>& items,
                                     const WriteTxnMarkersResponse& response) {
  std::map<std::tuple<int64_t, std::string_view, int32_t>, ErrorCode> results;
  for (const auto& marker : response.markers) {
    for (const auto& topic : marker.topics) {
      for (const auto& partition : topic.partitions)
        results[{marker.producer_id, topic.name, partition.partition_index}] =
            static_cast<ErrorCode>(partition.error_code);
    }
  }
  std::vector<ErrorCode> errors;
  errors.reserve(items.size());
  for (const PendingMarker& item : items) {
    const auto at = results.find(
        {item.transaction->marker.producer.id.value, item.partition.topic, item.partition.index});
    errors.push_back(at == results.end() ? ErrorCode::kUnknownServerError : at->second);
  }
  return errors;
}

}  // namespace

MarkerSender::MarkerSender(const ChannelParts& parts, ports::TransactionsPort& local, const KeptMarkers& kept,
                           metrics::TransactionCounts& counts)
    : LeaderChannel(parts, fmt::format("broker-{}-txn-marker-sender", parts.self.value)),
      local_(local),
      kept_(kept),
      counts_(counts) {}

void MarkerSender::deliver(const TransactionMarker& marker, const std::vector<NamedPartition>& partitions,
                           io::Lifetime::Watch sender, std::move_only_function<void(bool)> done) {
  if (partitions.empty()) return done(false);
  const auto transaction = std::make_shared<PendingMarker::Transaction>(
      PendingMarker::Transaction{marker, std::move(sender), partitions.size(), std::move(done)});
  for (const NamedPartition& partition : partitions) submit({transaction, partition});
}

// The image is at least as new as the one that the partition was added with. So a partition that it lacks was deleted.
std::expected<ItemDestination, ErrorCode> MarkerSender::destination_of(const PendingMarker& item) const {
  const TopicImage* topic = image().topic(item.partition.topic);
  const PartitionRegistration* partition =
      topic ? topic->partition(PartitionId(item.partition.index)) : nullptr;
  if (!item.transaction->sender.alive()) return std::unexpected(ErrorCode::kNone);
  if (partition) return destination(*topic, *partition);
  // This broker has the marker noted, and then finds no such partition. The next attempt sees the note.
  if (kept_.is_due(item.partition, item.transaction->marker.producer.id))
    return ItemDestination{parts().self, {}};
  return std::unexpected(ErrorCode::kNone);
}

// The response identifies a marker by its producer id. Two transactions of one producer, which a shard and its successor may have
// queued, therefore go into separate requests.
std::vector<PendingMarker> MarkerSender::take(std::deque<PendingMarker>& queue) const {
  std::vector<PendingMarker> items;
  std::map<ProducerId, const PendingMarker::Transaction*> taken;
  const size_t max_items = internal_limit("markers per request", kMaxMarkersPerRequest);
  while (!queue.empty() && items.size() < max_items) {
    const PendingMarker::Transaction* next = queue.front().transaction.get();
    if (taken.try_emplace(next->marker.producer.id, next).first->second != next) break;
    items.push_back(std::move(queue.front()));
    queue.pop_front();
  }
  std::ranges::stable_sort(items, {},
                           [](const PendingMarker& item) { return item.transaction->marker.producer.id; });
  return items;
}

void MarkerSender::send(ports::Peer* peer, const std::vector<PendingMarker>& items, ErrorsDone done) {
  if (!peer) {
    std::vector<ports::PartitionMarker> markers;
    markers.reserve(items.size());
    for (const PendingMarker& item : items) markers.push_back({item.partition, item.transaction->marker});
    return local_.write_markers(parts().lane, std::move(markers), deferred(std::move(done)));
  }
  ports::ask<WriteTxnMarkersRequest>(
      *peer, markers_request(items), parts().request_timeout,
      [&items, done = std::move(done)](const Result<ports::Replied<WriteTxnMarkersResponse>>& reply) mutable {
        done(reply ? marker_errors(items, reply->message) : std::vector(items.size(), reply.error().code));
      });
}

// Only INVALID_PRODUCER_EPOCH is final. TRANSACTION_COORDINATOR_FENCED means that this shard is about to be unloaded.
void MarkerSender::on_result(PendingMarker item, ErrorCode error) {
  PendingMarker::Transaction& transaction = *item.transaction;
  if (!transaction.sender.alive()) return;
  // The coordinator's log has lost its tail, or this shard is replaced and cannot commit the completion.
  const bool outdated = error == ErrorCode::kInvalidProducerEpoch;
  transaction.outdated |= outdated;
  if (error == ErrorCode::kNone || outdated || is_planted(PlantedBug::kDropsFailedMarker)) {
    if (--transaction.missing == 0) transaction.done(transaction.outdated);
    return;
  }
  reached<"transaction marker retried">();
  ++counts_.marker_retries;
  const Duration backoff = kMarkerBackoff.delay(item.failures++, parts().lane.clock().now());
  if (item.failures % kFailuresBeforeWarning == 0) {
    parts().logger.limited(
        io::Level::kWarn, "coordinator",
        fmt::format("cannot write the {} marker of producer {} to {}-{}: {}. The transaction stays open "
                    "there until a "
                    "retry succeeds",
                    transaction.marker.commit ? "commit" : "abort", transaction.marker.producer.id.value,
                    item.partition.topic, item.partition.index, error_name(error)));
  }
  submit_after(backoff, std::move(item));
}

}  // namespace moldau
