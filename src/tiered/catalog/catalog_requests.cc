#include "tiered/catalog/catalog_requests.h"

#include <fmt/format.h>

#include "base/simulation_hooks.h"
#include "metadata/topic_names.h"
#include "ports/partitions.h"
#include "protocol/messages/produce.h"
#include "record/batch_builder.h"

namespace moldau::tiered {
namespace {

constexpr Duration kCatalogRetryTime = std::chrono::seconds(30);

}  // namespace

CatalogRequests::CatalogRequests(const CatalogParts& parts, const MetadataTopic& topic,
                                 const CatalogReader& reader)
    : parts_(parts), topic_(topic), reader_(reader), alarm_(parts, [this] { pump(); }) {}

void CatalogRequests::submit(Operation operation) {
  pending_.push_back(
      std::make_shared<Pending>(Pending{std::move(operation), parts_.now() + kCatalogRetryTime}));
  alarm_.soon();
}

void CatalogRequests::on_image() {
  std::erase_if(channels_, [&](const auto& entry) {
    return entry.second.leader != topic_.leaders()[entry.first.first];
  });
  std::erase_if(peers_, [&](const auto& entry) {
    return std::ranges::count(topic_.leaders(), entry.first.first, &ShardLeader::id) == 0;
  });
  on_progress();
}

void CatalogRequests::on_progress() {
  if (!pending_.empty()) alarm_.soon();
}

// The offsets that operations wait for may no longer exist, so they catch up anew.
void CatalogRequests::on_reset(std::optional<size_t> shard) {
  std::erase_if(channels_, [&](const auto& entry) { return !shard || entry.first.first == shard; });
  for (const auto& pending : pending_)
    if (const auto key = channel_of(*pending); !shard || (key && key->first == shard)) pending->end.reset();
  on_progress();
}

std::string CatalogRequests::error() const {
  for (const auto& [key, channel] : channels_)
    if (channel.retries.is_lasting() && parts_.now() < channel.retries.next + 2 * kCatalogRetryTime)
      return channel.retries.cause;
  return {};
}

std::optional<CatalogRequests::ChannelKey> CatalogRequests::channel_of(const Pending& pending) const {
  const Operation& operation = pending.operation;
  const auto* partition = std::get_if<TopicPartition>(&operation.where);
  const auto shard =
      partition ? topic_.shard_of(*partition) : std::optional(std::get<size_t>(operation.where));
  if (!shard || *shard >= topic_.leaders().size()) return std::nullopt;
  return ChannelKey(*shard, operation.records.empty() ? Kind::kListOffsets : Kind::kProduce);
}

void CatalogRequests::pump() {
  const Instant now = parts_.now();
  std::map<ChannelKey, Group> unsent;
  std::vector<std::pair<Catalog::Done, Status>> ended;
  pending_.remove_if([&](const std::shared_ptr<Pending>& pending) {
    Operation& operation = pending->operation;
    const auto key = channel_of(*pending);
    const bool succeeded = key && pending->end && reader_.has_read(key->first, *pending->end) &&
                           (!operation.is_ready || operation.is_ready());
    if (succeeded || now >= pending->deadline) {
      ended.emplace_back(std::move(operation.done), succeeded ? Status() : std::unexpected(timeout_of(key)));
      return true;
    }
    if (key && !pending->end) unsent[*key].push_back(pending);
    alarm_.at(pending->deadline);
    return false;
  });
  for (auto& [key, group] : unsent) send(key, std::move(group));
  for (auto& [done, status] : ended) done(std::move(status));
}

Error CatalogRequests::timeout_of(const std::optional<ChannelKey>& key) const {
  const auto channel = key ? channels_.find(*key) : channels_.end();
  for (const std::string& cause : {channel == channels_.end() ? std::string() : channel->second.retries.cause,
                                   topic_.error(), reader_.error()})
    if (!cause.empty()) return {ErrorCode::kRequestTimedOut, cause};
  return {ErrorCode::kRequestTimedOut, fmt::format("{} is not loaded yet", kRemoteLogMetadataTopic)};
}

void CatalogRequests::send(const ChannelKey& key, Group group) {
  const ShardLeader& leader = topic_.leaders()[key.first];
  if (leader.id == kNoBroker) return;
  Channel& channel = channels_[key];
  if (channel.busy) return;
  if (channel.retries.next > parts_.now()) return alarm_.at(channel.retries.next);
  channel.leader = leader;
  channel.busy = true;
  auto& peer = peers_[{leader.id, key.second}];
  if (!peer) peer = topic_.connect(leader, key.second == Kind::kProduce ? "producer" : "consumer");

  const size_t max_bytes = internal_limit("tier: bytes of a metadata batch", size_t{64} << 10, 256);
  BatchBuilder batch({});
  for (const auto& pending : group) {
    const auto& records = pending->operation.records;
    size_t& sent = pending->records_sent;
    for (sent = 0; sent < records.size() && batch.size() < max_bytes; ++sent)
      batch.add(parts_.runtime.clock().wall_ms(), std::nullopt, as_bytes(records[sent]));
  }
  auto done = channel.lifetime.guard(
      [this, key, group = std::move(group)](const Result<Offset>& end) { on_response(key, group, end); });
  if (key.second == Kind::kProduce) return produce(*peer, key.first, batch.build(), std::move(done));
  // A new leader refuses this until its high watermark is current (KIP-207).
  topic_.find_offset(*peer, key.first, ports::kLatest, std::move(done));
}

void CatalogRequests::produce(net::BrokerLink& peer, size_t shard, const std::string& batch,
                              std::move_only_function<void(Result<Offset>)> done) {
  ports::Kept<protocol::ProduceRequest> request;
  request.frame = Buffer::copy_of(as_bytes(batch));
  request.message.acks = -1;
  request.message.timeout_ms = static_cast<int32_t>(to_ms(kShardRequestTimeout / 2));
  auto& topic = request.message.topic_data.emplace_back();
  topic.name = kRemoteLogMetadataTopic;
  topic.topic_id = topic_.id();
  topic.partition_data.push_back({static_cast<int32_t>(shard), protocol::Records(Bytes(request.frame))});
  const int32_t count = BatchHeader(request.frame.data()).record_count();
  ports::ask<protocol::ProduceRequest>(
      peer, std::move(request), kShardRequestTimeout,
      [count, done = std::move(done)](const auto& reply) mutable {
        if (!reply) return done(std::unexpected(reply.error()));
        for (const auto& response : reply->message.responses)
          for (const auto& result : response.partition_responses)
            return result.error_code == 0 ? done(Offset(result.base_offset + count))
                                          : done(fail(static_cast<ErrorCode>(result.error_code),
                                                      std::string(result.error_message.value_or(""))));
        done(fail(ErrorCode::kCorruptMessage, "the response is empty"));
      });
}

void CatalogRequests::on_response(const ChannelKey& key, const Group& group, const Result<Offset>& end) {
  Channel& channel = channels_[key];
  channel.busy = false;
  alarm_.soon();
  if (!end)
    return channel.retries.failed(
        parts_.now(),
        shard_failure(key.second == Kind::kProduce ? "write to" : "read", key.first, end.error()));
  channel.retries = {};
  for (const auto& pending : group) {
    auto& records = pending->operation.records;
    records.erase(records.begin(), records.begin() + static_cast<ptrdiff_t>(pending->records_sent));
    if (records.empty()) pending->end = *end;
    pending->deadline =
        parts_.now() + (pending->end ? parts_.options.metadata.consume_wait : kCatalogRetryTime);
  }
}

}  // namespace moldau::tiered
