#include "sim/compaction/keyed_topic.h"

#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "sim/clients/topic_requests.h"
#include "sim/compaction/keyed_producer.h"

namespace moldau::sim {

KeyedTopic::KeyedTopic(const ClientWorld& machine, KeyedTopicOptions options)
    : machine_(machine), options_(std::move(options)), client_(machine) {
  Prng& prng = machine_.prng;
  std::erase_if(options_.configs, [](const auto& config) {  // a compacted topic cannot be tiered
    return config.first.starts_with("remote.") || config.first.starts_with("local.");
  });
  options_.configs["cleanup.policy"] = "compact";
  options_.configs["internal.segment.bytes"] =
      std::to_string(prng.chance(30) ? prng.between(600, 3000) : 100'000);
  options_.configs["segment.ms"] = std::to_string(prng.between(200, 900));
  options_.configs["delete.retention.ms"] = std::to_string(prng.between(0, 600));
  options_.configs["min.cleanable.dirty.ratio"] = "0.01";
  options_.configs["file.delete.delay.ms"] = "500";
  if (options_.k) options_.configs["quorum.required.acks"] = std::to_string(*options_.k);
  if (prng.chance(70)) changes_.push_back(&KeyedTopic::change_policy);
  if (!changes_.empty() && prng.chance(40)) changes_.push_back(&KeyedTopic::change_retention);
  if (options_.k && prng.chance(40)) changes_.push_back(&KeyedTopic::change_k);
  if (options_.reassigns && prng.chance(75)) changes_.push_back(&KeyedTopic::reassign);
}

void KeyedTopic::create(const std::function<void()>& done) {
  ensure_topic(client_, {kKeyedTopic, 1, static_cast<int16_t>(options_.brokers.size()), options_.configs},
               [this, done] {
                 client_.pause(3000, [this] { change_later(); });
                 done();
               });
}

void KeyedTopic::change_later() {
  client_.pause(1500, [this] {
    if (!changes_.empty()) return (this->*changes_[machine_.prng.below(changes_.size())])();
    if (!has_all_replicas_) reassign();
  });
}

// Without compaction, segments may stay active for long. A replica then copies the gaps into a segment that it does not flush.
void KeyedTopic::change_policy() {
  Prng& prng = machine_.prng;
  const std::string& often = options_.configs.at("segment.ms");
  if (prng.chance(40)) std::erase(changes_, &KeyedTopic::change_policy);  // this one stays
  if (prng.chance(65))
    return alter({{"cleanup.policy", "delete"}, {"segment.ms", prng.chance(70) ? "604800000" : often}});
  alter({{"cleanup.policy", prng.chance(50) ? "compact" : "compact,delete"}, {"segment.ms", often}});
}

void KeyedTopic::change_retention() {
  Prng& prng = machine_.prng;
  const int64_t limit = prng.chance(70) ? prng.between(500, 5000) : -1;
  had_retention_ = had_retention_ || limit > 0;
  alter({{prng.chance(50) ? "retention.ms" : "retention.bytes", std::to_string(limit)}});
}

void KeyedTopic::change_k() {
  const int64_t k = machine_.prng.chance(60) ? machine_.prng.between(2, *options_.k) : -1;
  alter({{"quorum.required.acks", std::to_string(k)}});
}

void KeyedTopic::alter(std::map<std::string, std::string> configs) {
  constexpr int8_t kTopicResource = 2;
  altering_ = std::move(configs);
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = kTopicResource, .resource_name = kKeyedTopic});
  for (const auto& [key, value] : altering_)
    request.resources.back().configs.push_back({.name = key, .value = value});
  client_.send({}, request, 1, [this](const protocol::IncrementalAlterConfigsResponse* response) {
    if (response && response->responses.at(0).error_code == 0)
      machine_.rare.met("keyed: " + altering_.begin()->first + " changed");
    change_later();
  });
}

// Removes a replica and adds it again in turn, so that it copies the compacted log.
void KeyedTopic::reassign() {
  std::vector<int32_t> replicas = options_.brokers;
  std::swap(replicas[machine_.prng.below(replicas.size())], replicas.back());
  if (has_all_replicas_) replicas.pop_back();
  has_all_replicas_ = !has_all_replicas_;
  protocol::AlterPartitionReassignmentsRequest request;
  request.timeout_ms = 1000;
  request.topics.emplace_back().name = kKeyedTopic;
  request.topics.back().partitions.emplace_back().replicas = std::move(replicas);
  client_.send({}, request, 1, [this](const auto* /*response*/) { change_later(); });
}

}  // namespace moldau::sim
