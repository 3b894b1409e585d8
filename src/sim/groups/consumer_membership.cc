#include "sim/groups/consumer_membership.h"

#include <algorithm>

namespace moldau::sim {

ConsumerMembership::ConsumerMembership(GroupContext& group, RoutingClient& client, std::string id,
                                       std::optional<std::string> instance_id)
    : group_(group), client_(client), claim_{std::move(id), std::move(instance_id)} {
  subscribe();
}

void ConsumerMembership::subscribe() {
  Prng& prng = group_.machine.prng;
  subscription_ = group_.draw_subscription();
  by_regex_ = prng.chance(30);
  if (prng.chance(50)) assignor_ = prng.chance(60) ? "range" : "uniform";
  sends_all_ = true;
}

// Like Kafka's consumer, it revokes first, and leaves out a topic until it has seen its id in the metadata.
void ConsumerMembership::reconcile() {
  std::set<GroupPartition> assigned;
  for (const Response::TopicPartitions& topic : assigned_) {
    const auto known = std::ranges::find(group_.topics, topic.topic_id, &KnownTopic::id);
    if (known == group_.topics.end()) continue;
    for (const int32_t index : topic.partitions)
      assigned.insert({static_cast<int32_t>(known - group_.topics.begin()), index});
  }
  const auto is_revoked = [&](const auto& held) { return !assigned.contains(held.first); };
  revoking_ = std::ranges::any_of(claim_.holdings, is_revoked);
  if (revoking_) {
    if (group_.machine.prng.chance(60)) return;
    std::erase_if(claim_.holdings, is_revoked);
    group_.machine.rare.met("group: a member revoked partitions");
    revoking_ = false;
    sends_owned_ = true;
  }
  for (const GroupPartition& partition : assigned) {
    if (claim_.holdings.contains(partition)) continue;
    claim_.holdings[partition] = group_.ledger.on_assigned(claim_.id, partition);
    if (by_regex_) group_.machine.rare.met("group: a regular expression matched");
    sends_owned_ = true;
  }
}

ConsumerMembership::Request ConsumerMembership::identified_request(int32_t epoch) const {
  Request request;
  request.group_id = group_.id;
  request.member_id = claim_.id;
  request.member_epoch = epoch;
  request.instance_id = claim_.instance_id;
  return request;
}

ConsumerMembership::Request ConsumerMembership::heartbeat() const {
  Request request = identified_request(claim_.epoch);
  if (sends_all_) {
    request.rebalance_timeout_ms = group_.rebalance_timeout_ms;
    request.server_assignor = assignor_;
    auto& names = request.subscribed_topic_names.emplace();
    for (const int32_t topic : subscription_) names.push_back(group_.topic_name(topic));
    request.subscribed_topic_regex = !by_regex_ ? "" : names.size() == 1 ? names[0] : "events-\\d+";
    if (by_regex_) names.clear();
  }
  if (sends_all_ || sends_owned_) {
    auto& topics = request.topic_partitions.emplace();
    for (const auto& [partition, ownership] : claim_.holdings) {
      const Uuid id = group_.topics.at(static_cast<size_t>(partition.topic)).id;
      if (topics.empty() || topics.back().topic_id != id) topics.push_back({id, {}});
      topics.back().partitions.push_back(partition.index);
    }
  }
  return request;
}

void ConsumerMembership::poll(const Done& done) {
  if (!group_.calm && group_.machine.prng.chance(2)) subscribe();
  client_.send(group_.coordinator, heartbeat(), 1, [this, done](const Response* response) {
    if (!response && claim_.epoch == 0) join_may_arrive_late_ = true;
    if (error_in(response) != ErrorCode::kNone) {
      on_error(error_in(response));
      return client_.back_off(done);
    }
    sends_all_ = sends_owned_ = false;
    claim_.epoch = response->member_epoch;
    if (response->assignment) assigned_ = response->assignment->topic_partitions;
    reconcile();
    done();
  });
}

void ConsumerMembership::on_error(ErrorCode error) {
  sends_all_ = true;
  group_.machine.rare.met("group heartbeat: " + std::string(error_name(error)));
  if (!group_.must_rejoin_after("ConsumerGroupHeartbeat", error)) return;
  claim_.epoch = 0;
  claim_.holdings.clear();
  assigned_.clear();
}

void ConsumerMembership::leave(const Done& done) {
  const bool returns = claim_.instance_id && group_.machine.prng.chance(80);
  client_.send(group_.coordinator, identified_request(returns ? -2 : -1), 1,
               [this, returns, done](const Response* response) {
                 if (error_in(response) != ErrorCode::kNone) return client_.back_off(done);
                 group_.machine.rare.met(returns ? "group: a static member left" : "group: a member left");
                 if (!join_may_arrive_late_) group_.ledger.on_left(claim_.id);
                 done();
               });
}

}  // namespace moldau::sim
