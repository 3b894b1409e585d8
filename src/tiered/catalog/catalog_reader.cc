#include "tiered/catalog/catalog_reader.h"

#include <fmt/format.h>

#include "base/simulation_hooks.h"
#include "metadata/topic_names.h"
#include "ports/partitions.h"
#include "protocol/messages/fetch.h"
#include "record/batch_walk.h"
#include "record/record_reader.h"

namespace moldau::tiered {

CatalogReader::CatalogReader(const CatalogParts& parts, const MetadataTopic& topic, Events events)
    : parts_(parts), topic_(topic), events_(std::move(events)), alarm_(parts, [this] { poll(); }) {}

void CatalogReader::resume(const ShardPositions& positions) {
  topic_id_ = positions.topic_id;
  for (const OffsetAndEpoch& end : positions.ends) shards_.emplace_back().end = end;
}

ShardPositions CatalogReader::positions() const {
  ShardPositions positions{topic_id_, {}};
  for (const Shard& shard : shards_) positions.ends.push_back(shard.end);
  return positions;
}

bool CatalogReader::has_read(size_t shard, Offset end) const {
  return shards_[shard].verified && shards_[shard].end.offset >= end;
}

std::string CatalogReader::error() const {
  for (const Shard& shard : shards_)
    if (shard.retries.is_lasting()) return shard.retries.cause;
  return {};
}

void CatalogReader::on_image() {
  const std::vector<ShardLeader>& leaders = topic_.leaders();
  if (leaders.empty()) return;
  if (topic_id_ != topic_.id() || shards_.size() != leaders.size()) {
    topic_id_ = topic_.id();
    sources_.clear();
    shards_.assign(leaders.size(), Shard());
    events_.on_reset(std::nullopt);
  }
  for (size_t index = 0; index < shards_.size(); ++index) {
    Shard& shard = shards_[index];
    if (shard.leader == leaders[index]) continue;
    sources_.erase(shard.leader.id);
    sources_.erase(leaders[index].id);
    shard.leader = leaders[index];
    shard.verified = false;
    shard.retries = {};
    alarm_.soon();
  }
}

void CatalogReader::poll() {
  for (const Shard& shard : shards_)
    if (shard.leader.id != kNoBroker && !sources_.contains(shard.leader.id))
      sources_[shard.leader.id].peer = topic_.connect(shard.leader, "consumer");
  for (auto& [broker, source] : sources_)
    if (!source.busy) fetch(broker, source);
}

void CatalogReader::fetch(BrokerId broker, Source& source) {
  const Instant now = parts_.now();
  Duration wait = std::chrono::seconds(10);
  ports::Kept<protocol::FetchRequest> request;
  auto& topic = request.message.topics.emplace_back();
  topic.topic = kRemoteLogMetadataTopic;
  topic.topic_id = topic_id_;
  std::vector<size_t> requested;
  for (size_t index = 0; index < shards_.size(); ++index) {
    const Shard& shard = shards_[index];
    if (shard.leader.id != broker) continue;
    if (shard.retries.next > now) {
      wait = std::min(wait, shard.retries.next - now + std::chrono::milliseconds(1));
      continue;
    }
    if (shard.needs_start) return find_start(source, index);
    if (!shard.verified) wait = {};
    requested.push_back(index);
    topic.partitions.push_back(
        {.partition = static_cast<int32_t>(index),
         .current_leader_epoch = shard.leader.epoch.value,
         .fetch_offset = shard.end.offset.value,
         .last_fetched_epoch = shard.end.epoch.value,
         .partition_max_bytes = internal_limit("tier: bytes of a metadata fetch", 256 << 10, 4096)});
  }
  if (requested.empty()) return alarm_.after(wait);
  request.message.max_wait_ms = static_cast<int32_t>(to_ms(wait));
  request.message.min_bytes = 1;
  request.message.max_bytes = 1 << 20;
  source.busy = true;
  ports::ask<protocol::FetchRequest>(
      *source.peer, std::move(request), kShardRequestTimeout, [this, &source, requested](const auto& reply) {
        source.busy = false;
        alarm_.soon();
        if (reply && reply->message.error_code == 0) return on_fetched(requested, reply->message);
        for (const size_t shard : requested)
          on_failure(shard,
                     reply ? Error{static_cast<ErrorCode>(reply->message.error_code), {}} : reply.error());
      });
}

void CatalogReader::find_start(Source& source, size_t shard) {
  source.busy = true;
  topic_.find_offset(*source.peer, shard, ports::kEarliest,
                     [this, &source, shard](const Result<Offset>& start) {
                       source.busy = false;
                       alarm_.soon();
                       if (!start) return on_failure(shard, start.error());
                       shards_[shard].end.offset = *start;
                       shards_[shard].needs_start = false;
                     });
}

void CatalogReader::on_fetched(const std::vector<size_t>& requested,
                               const protocol::FetchResponse& response) {
  std::map<size_t, const protocol::FetchResponse::PartitionData*> results;
  for (const auto& topic : response.responses)
    for (const auto& result : topic.partitions)
      results[static_cast<size_t>(result.partition_index)] = &result;
  for (const size_t index : requested) {
    Shard& shard = shards_[index];
    const auto* result = results[index];
    // A broker that throttles a consumer leaves out all partitions.
    const auto error =
        result ? static_cast<ErrorCode>(result->error_code) : ErrorCode::kThrottlingQuotaExceeded;
    if (error == ErrorCode::kOffsetOutOfRange || (result && result->diverging_epoch.end_offset >= 0)) {
      shard.end = Shard().end;
      shard.verified = false;
      shard.needs_start = true;
      on_failure(index, {ErrorCode::kOffsetOutOfRange, {}});
      events_.on_reset(index);
    } else if (!result || error != ErrorCode::kNone) {
      on_failure(index, {error, {}});
    } else if (const Status replayed = replay(index, result->records ? result->records->bytes() : Bytes());
               !replayed) {
      on_failure(index, replayed.error());
    } else {
      shard.verified = true;
      shard.retries = {};
    }
  }
  events_.on_response();
}

Status CatalogReader::replay(size_t shard, Bytes records) {
  OffsetAndEpoch& end = shards_[shard].end;
  RecordReader reader;
  const auto skip = [&](Offset offset, std::string_view why) {
    parts_.runtime.logger().limited(io::Level::kError, "tiered",
                                    fmt::format("skipping the invalid record at offset {} of {}-{}: {}",
                                                offset.value, kRemoteLogMetadataTopic, shard, why));
  };
  const auto on_record = [&](const RecordView& record) {
    if (auto decoded = decode_segment_record(record.value.value_or(Bytes())))
      events_.on_record(*std::move(decoded));
    else
      skip(record.offset, decoded.error().message);
    return Visit::kNext;
  };
  for (BatchWalk walk(records);;) {
    const NextBatch batch = walk.next();
    if (batch.what == BatchFound::kEnd || batch.what == BatchFound::kTruncated) return {};
    if (batch.what != BatchFound::kBatch) return fail(ErrorCode::kCorruptMessage, describe(batch));
    const BatchHeader header = batch.header();
    if (header.next_offset() <= end.offset) continue;
    if (!header.is_control() && reader.for_each(header, on_record).fault != RecordFault::kNone)
      skip(header.base_offset(), "its batch cannot be read");
    end = {header.next_offset(), header.leader_epoch()};
  }
}

void CatalogReader::on_failure(size_t shard, const Error& error) {
  CatalogRetries& retries = shards_[shard].retries;
  const bool was_lasting = retries.is_lasting();
  retries.failed(parts_.now(), shard_failure("read", shard, error));
  if (retries.is_lasting() && !was_lasting)
    parts_.runtime.logger().limited(io::Level::kWarn, "tiered", retries.cause);
}

}  // namespace moldau::tiered
