#include "sim/clients/topic_requests.h"

#include <set>

#include "protocol/messages/create_topics.h"
#include "protocol/messages/update_features.h"
#include "record/batch_walk.h"

namespace moldau::sim {

void ensure_topic(RoutingClient& client, const TopicToCreate& topic, const std::function<void()>& done) {
  protocol::CreateTopicsRequest request;
  request.timeout_ms = 1000;
  auto& created = request.topics.emplace_back();
  created.name = topic.name;
  created.num_partitions = topic.partitions;
  created.replication_factor = topic.replicas;
  for (const auto& [key, value] : topic.configs) created.configs.push_back({key, value});
  client.send({}, request, 7, [&client, topic, done](const protocol::CreateTopicsResponse* response) {
    const auto error =
        response ? static_cast<ErrorCode>(response->topics.at(0).error_code) : ErrorCode::kRequestTimedOut;
    if (error == ErrorCode::kNone || error == ErrorCode::kTopicAlreadyExists) return done();
    client.back_off([&client, topic, done] { ensure_topic(client, topic, done); });
  });
}

void ensure_feature(RoutingClient& client, std::string_view feature, int16_t level,
                    const std::function<void()>& done) {
  protocol::UpdateFeaturesRequest request;
  request.timeout_ms = 1000;
  request.feature_updates.push_back({.feature = feature, .max_version_level = level});
  client.send(
      {}, request, 2, [&client, feature, level, done](const protocol::UpdateFeaturesResponse* response) {
        if (error_in(response) == ErrorCode::kNone) return done();
        client.back_off([&client, feature, level, done] { ensure_feature(client, feature, level, done); });
      });
}

protocol::FetchRequest read_committed_request(std::string_view topic, int32_t partition, int64_t offset,
                                              int32_t max_bytes) {
  protocol::FetchRequest request;
  request.max_wait_ms = 300;
  request.min_bytes = 1;
  request.isolation_level = 1;
  request.topics.emplace_back().topic = topic;
  request.topics.back().partitions.push_back(
      {.partition = partition, .fetch_offset = offset, .partition_max_bytes = max_bytes});
  return request;
}

// As in Kafka's consumer, a producer's batches are skipped from the first offset of an aborted transaction up to its marker.
void read_committed(const protocol::FetchResponse::PartitionData& fetched, RecordReader& records,
                    int64_t& position, const std::function<void(const RecordView&)>& visit) {
  std::multimap<int64_t, int64_t> aborts;  // first offset and producer id
  if (fetched.aborted_transactions)
    for (const auto& aborted : *fetched.aborted_transactions)
      aborts.emplace(aborted.first_offset, aborted.producer_id);
  std::set<int64_t> aborting;
  BatchWalk walk(fetched.records ? fetched.records->bytes() : Bytes());
  for (NextBatch next = walk.next(); next.whole(); next = walk.next()) {
    const BatchHeader batch = next.header();
    while (!aborts.empty() && aborts.begin()->first <= batch.last_offset().value)
      aborting.insert(aborts.extract(aborts.begin()).mapped());
    position = batch.next_offset().value;
    if (batch.is_control()) aborting.erase(batch.producer_id().value);
    if (batch.is_control() || aborting.contains(batch.producer_id().value)) continue;
    records.for_each(batch, [&](const RecordView& record) {
      visit(record);
      return Visit::kNext;
    });
  }
}

}  // namespace moldau::sim
