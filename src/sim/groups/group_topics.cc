#include "sim/groups/group_topics.h"

#include <utility>

#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/metadata.h"
#include "sim/clients/topic_requests.h"

namespace moldau::sim {

GroupTopics::GroupTopics(GroupContext& group, std::map<std::string, std::string> configs)
    : group_(group), configs_(std::move(configs)), client_(group.machine), changes_{{0, 2}, {0, 3}, {1, 2}} {
  if (group.machine.prng.chance(50)) std::swap(changes_[1], changes_[2]);
}

void GroupTopics::start(std::function<void()> created) {
  created_ = std::move(created);
  ensure_feature(client_, "group.version", 1, [this] { request_change(); });
}

// The metadata shows whether it worked.
void GroupTopics::request_change() {
  const Change change = changes_.front();
  const auto look = [this](const auto* /*response*/) { client_.back_off([this] { look_at_topic(); }); };
  if (group_.topics.at(static_cast<size_t>(change.topic)).partitions > 0) {
    protocol::CreatePartitionsRequest request;
    request.timeout_ms = 1000;
    request.topics.push_back({group_.topic_name(change.topic), change.partitions, std::nullopt});
    return client_.send({}, request, 3, look);
  }
  protocol::CreateTopicsRequest request;
  request.timeout_ms = 1000;
  auto& topic = request.topics.emplace_back();
  topic.name = group_.topic_name(change.topic);
  topic.num_partitions = change.partitions;
  topic.replication_factor = 3;
  for (const auto& [key, value] : configs_) topic.configs.push_back({key, value});
  client_.send({}, request, 7, look);
}

void GroupTopics::look_at_topic() {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace().emplace_back().name = group_.topic_name(changes_.front().topic);
  client_.send({}, request, 12, [this](const protocol::MetadataResponse* response) {
    const Change change = changes_.front();
    if (!response || std::ssize(response->topics.at(0).partitions) != change.partitions)
      return client_.pause(500, [this] { request_change(); });
    KnownTopic& known = group_.topics.at(static_cast<size_t>(change.topic));
    known.id = response->topics[0].topic_id;
    known.partitions = change.partitions;
    changes_.pop_front();
    if (created_) std::exchange(created_, nullptr)();
    if (!changes_.empty()) client_.pause(group_.calm ? 1 : 10'000, [this] { request_change(); });
  });
}

}  // namespace moldau::sim
