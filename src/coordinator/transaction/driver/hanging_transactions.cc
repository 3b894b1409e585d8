#include "coordinator/transaction/driver/hanging_transactions.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <set>
#include <utility>

#include "base/simulation_hooks.h"
#include "metadata/peers.h"
#include "metadata/topic_names.h"
#include "replication/partition/lane_walk.h"

namespace moldau {
namespace {

constexpr Duration kMinHangingScanPause = std::chrono::milliseconds(500);
constexpr Duration kMaxHangingScanPause = std::chrono::minutes(1);
constexpr size_t kMaxIdlePerRequest = 10'000;

// A producer that still runs must not add to the aborted transaction, and then commit the rest of it.
ProducerEpoch epoch_that_fences(ProducerEpoch epoch) {
  return ProducerEpoch(
      static_cast<int16_t>(std::min<int>(epoch.value + 1, std::numeric_limits<int16_t>::max())));
}

}  // namespace

HangingTransactions::HangingTransactions(Parts parts)
    : p_(std::move(parts)),
      patience_(from_ms(internal_limit("ms before a search for a transaction's owner", p_.max_timeout_ms))) {}

void HangingTransactions::on_image(std::shared_ptr<const ClusterImage> image) {
  if (!image_ && !image->topic(kTransactionStateTopic)) return;
  if (!std::exchange(image_, std::move(image))) scan_later();
}

void HangingTransactions::close() {
  lifetime_.end();
  timer_.cancel();
  round_.reset();
}

// Nullopt also if the marker may still be in a mirror's source, or in damaged bytes.
std::optional<HangingTransactions::Open> HangingTransactions::open_in(Partition& partition,
                                                                      ProducerId producer) {
  if (!partition.has_log() || !partition.leads() || partition.is_unfinished_copy()) return std::nullopt;
  const Log& log = partition.log();
  const ProducerEntry* entry = log.producers().find(producer);
  if (!entry || !entry->in_transaction() || log.damage().stale_producer_state()) return std::nullopt;
  return Open{.partition = partition.identity().id,
              .leader_epoch = partition.leader()->epoch(),
              .abort = {.producer = {producer, epoch_that_fences(entry->epoch)},
                        .coordinator_epoch = std::max(entry->coordinator_epoch, 0)},
              .first = entry->transaction_start,
              .last = entry->last_batch() ? entry->last_batch()->last_offset : Offset(-1),
              .last_seen_ms = entry->last_seen_ms};
}

void HangingTransactions::scan_later() {
  const auto visit = [this, watch = lifetime_.watch()](Partition& partition, io::Task next) {
    if (watch.alive()) note_open(partition);
    next();
  };
  const Duration pause = std::clamp<Duration>(patience_ / 10, kMinHangingScanPause, kMaxHangingScanPause);
  timer_ = p_.channel.lane.after(pause, lifetime_.guard([this, visit] {
    round_.reset();
    last_scan_ = std::exchange(unchanged_since_, {});
    LaneWalk::start(p_.partitions, visit, lifetime_.guard([this] { ask_coordinators(); }));
  }));
}

void HangingTransactions::note_open(Partition& partition) {
  if (!partition.has_log() || !partition.leads() || !partition.log().producers().first_undecided()) return;
  for (const auto& [producer, entry] : partition.log().producers().entries()) {
    const auto open = entry.in_transaction() ? open_in(partition, producer) : std::nullopt;
    if (!open) continue;
    const auto known = last_scan_.find(*open);
    unchanged_since_[*open] = known == last_scan_.end() ? p_.channel.lane.clock().now() : known->second;
  }
}

void HangingTransactions::ask_coordinators() {
  std::vector<Open> idle;
  const Instant now = p_.channel.lane.clock().now();
  for (const auto& [open, since] : unchanged_since_)
    if (now - since >= patience_ && image_->partition(open.partition) && idle.size() < kMaxIdlePerRequest)
      idle.push_back(open);
  if (idle.empty()) return scan_later();
  std::map<PartitionId, LeaderEpoch> coordinators;
  std::set<BrokerId> brokers;
  if (const TopicImage* topic = image_->topic(kTransactionStateTopic)) {
    topic->partitions.for_each([&](PartitionId id, const PartitionRegistration& partition) {
      coordinators.emplace(id, partition.leader_epoch);
      brokers.insert(partition.leader);
    });
  }
  const auto can_respond = [&](BrokerId id) { return runs_moldau(*image_, id); };
  if (brokers.empty()) return scan_later();
  if (!std::ranges::all_of(brokers, can_respond)) {
    p_.channel.logger.limited(
        io::Level::kWarn, "coordinator",
        fmt::format(
            "{} idle transactions may be hanging, but stay open: a partition of {} has no leader, or its "
            "leader runs Apache Kafka; run `moldau txn find-hanging`",
            idle.size(), kTransactionStateTopic));
    return scan_later();
  }
  reached<"a leader searches for a transaction's owner">();
  round_ =
      std::make_unique<Round>(Round{std::move(idle), OwnerSearch(std::move(coordinators)), brokers.size()});
  for (const BrokerId broker : brokers) ask(broker);
}

void HangingTransactions::ask(BrokerId broker) {
  ports::Kept<protocol::ListTransactionsRequest> request;
  request.message.producer_id_filters = {kNoProducerId.value};  // so that no id is listed
  for (const Open& open : round_->idle)
    request.message.idle_transactions.push_back(
        {open.abort.producer.id.value, request.arena.keep(image_->topic(open.partition.topic_id)->name),
         open.partition.partition.value, open.partition.topic_id, open.leader_epoch.value});
  const ChannelParts& channel = p_.channel;
  auto done = lifetime_.guard([this](const auto& reply) { on_response(reply ? &reply->message : nullptr); });
  if (broker == channel.self) return p_.local.list(channel.lane, std::move(request), std::move(done));
  net::BrokerLink& link = round_->links.emplace_back(
      net::BrokerLink::Parts{channel.lane, channel.peers, [this] { return image_.get(); }, channel.listener,
                             fmt::format("broker-{}-txn-marker-sender", channel.self.value)},
      broker);
  ports::ask<protocol::ListTransactionsRequest>(link, std::move(request), channel.request_timeout,
                                                std::move(done));
}

void HangingTransactions::on_response(const protocol::ListTransactionsResponse* response) {
  if (response) round_->search.on_response(*response);
  if (--round_->missing > 0) return;
  for (size_t i = 0; i < round_->idle.size(); ++i)
    if (round_->search.is_hanging(i)) abort(round_->idle[i]);
  scan_later();
}

// Neither way queues the marker (IdleThroughout). After a failure, the next round tries again.
void HangingTransactions::abort(const Open& open) {
  const auto partition = p_.partitions.find(open.partition);
  if (!partition || open_in(*partition, open.abort.producer.id) != open) return;
  if (partition->identity().topic == kConsumerOffsetsTopic) {
    p_.group_shards.write_marker(p_.channel.lane, open.partition.partition, open.abort, [](ErrorCode) {});
  } else {
    std::string marker = build_marker_batch(open.abort, partition->host().stamp_ms());
    if (!partition->appender().append_own({reinterpret_cast<uint8_t*>(marker.data()), marker.size()})) return;
  }
  if (open_in(*partition, open.abort.producer.id)) return;
  p_.channel.logger.warn(
      "coordinator",
      fmt::format(
          "{}: aborted the hanging transaction of producer {} from offset {}: it was idle for "
          "transaction.max.timeout.ms, and no coordinator would have ended it. If its commit marker was "
          "lost, its other partitions have committed; read_uncommitted still returns these records",
          partition->identity().text(), open.abort.producer.id.value, open.first.value));
}

}  // namespace moldau
