// Requests that several workloads send: turning on a feature, creating a topic, and reading it with read_committed.
#pragma once
#include "protocol/messages/fetch.h"
#include "record/record_reader.h"
#include "sim/clients/routing_client.h"

namespace moldau::sim {

struct TopicToCreate {
  std::string_view name;
  int32_t partitions;
  int16_t replicas;
  const std::map<std::string, std::string>& configs;
};

// Repeats the request until the topic exists. The name and the configs must stay valid until then.
void ensure_topic(RoutingClient& client, const TopicToCreate& topic, const std::function<void()>& done);

// Repeats the request until the feature has the level.
void ensure_feature(RoutingClient& client, std::string_view feature, int16_t level,
                    const std::function<void()>& done);

// For version 12.
protocol::FetchRequest read_committed_request(std::string_view topic, int32_t partition, int64_t offset,
                                              int32_t max_bytes);

// Visits the records that are neither markers nor aborted, and moves `position` past the whole batches.
void read_committed(const protocol::FetchResponse::PartitionData& fetched, RecordReader& records,
                    int64_t& position, const std::function<void(const RecordView&)>& visit);

}  // namespace moldau::sim
