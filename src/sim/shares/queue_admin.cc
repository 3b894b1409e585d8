#include "sim/shares/queue_admin.h"

#include <utility>

#include "base/assert.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/describe_share_group_offsets.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/metadata.h"

namespace moldau::sim {

QueueAdmin::QueueAdmin(QueueContext& queue, const QueueObserver& observer, int16_t replicas,
                       Configs topic_configs)
    : queue_(queue),
      observer_(observer),
      replicas_(replicas),
      topic_configs_(std::move(topic_configs)),
      dead_letter_configs_(topic_configs_),
      group_configs_{{"share.auto.offset.reset", "earliest"},
                     {"share.delivery.count.limit", std::to_string(queue.rules.delivery_limit)},
                     {"share.isolation.level", queue.committed_only ? "read_committed" : "read_uncommitted"}},
      client_(queue.machine) {
  group_configs_["errors.deadletterqueue.topic.name"] = "";
  if (!queue.rules.dead_letters) return;
  dead_letter_configs_["errors.deadletterqueue.group.enable"] = "true";
  dead_letter_configs_.erase("internal.segment.bytes");  // a batch of letters could exceed it
  group_configs_["errors.deadletterqueue.topic.name"] = kQueueDeadLetterTopic;
  if (queue.machine.prng.chance(50)) group_configs_["errors.deadletterqueue.copy.record.enable"] = "true";
}

// The group is configured first, so a broker that knows the topic also knows the group's settings.
void QueueAdmin::start(std::function<void()> created) {
  Prng& prng = queue_.machine.prng;
  created_ = std::move(created);
  const auto done = [this] { finish_step(); };
  const auto create_dead_letter_topic = [this, done] {
    ensure_topic(client_, {kQueueDeadLetterTopic, 1, replicas_, dead_letter_configs_}, done);
  };
  const bool letters_wait = prng.chance(30);
  const int32_t partitions = prng.chance(40) ? 1 : kQueuePartitions;
  run([this, done] { ensure_feature(client_, "share.version", 2, done); });
  steps_.emplace_back([this] { configure_group(); });
  if (queue_.rules.dead_letters && !letters_wait) steps_.emplace_back(create_dead_letter_topic);
  steps_.emplace_back([this, done, partitions] {
    ensure_topic(client_, {kQueueTopic, partitions, replicas_, topic_configs_}, done);
  });
  steps_.emplace_back([this] { look_up_topic(); });
  if (queue_.rules.dead_letters && letters_wait) steps_.emplace_back(create_dead_letter_topic);
  if (partitions < kQueuePartitions) steps_.emplace_back([this] { add_partition(); });
  while (prng.chance(30)) steps_.emplace_back([this] { delete_records(); });
}

void QueueAdmin::run(std::function<void()> step) {
  ASSERT(is_idle(), "the client has one request in flight");
  steps_.push_back(std::move(step));
  queue_.machine.lane.post([this] { steps_.front()(); });
}

void QueueAdmin::finish_step() {
  steps_.pop_front();
  if (!steps_.empty()) client_.pause(created_ || queue_.calm ? 1 : 8000, steps_.front());
}

void QueueAdmin::retry_step() {
  client_.back_off(steps_.front());
}

void QueueAdmin::configure_group() {
  constexpr int8_t kGroupResource = 32;
  protocol::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = kGroupResource, .resource_name = kQueueGroup});
  for (const auto& [key, value] : group_configs_)
    request.resources[0].configs.push_back({.name = key, .value = value});
  client_.send({}, request, 1, [this](const protocol::IncrementalAlterConfigsResponse* response) {
    const ErrorCode error = error_in(response ? &response->responses.at(0) : nullptr);
    if (error == ErrorCode::kNone) return finish_step();
    queue_.on_error("share group config", error);
    retry_step();
  });
}

void QueueAdmin::look_up_topic() {
  protocol::MetadataRequest request;
  request.allow_auto_topic_creation = false;
  request.topics.emplace().emplace_back().name = kQueueTopic;
  client_.send({}, request, 12, [this](const protocol::MetadataResponse* response) {
    if (!response || std::ssize(response->topics.at(0).partitions) <= queue_.partitions) return retry_step();
    queue_.topic_id = response->topics[0].topic_id;
    queue_.partitions = static_cast<int32_t>(response->topics[0].partitions.size());
    if (created_) std::exchange(created_, nullptr)();
    finish_step();
  });
}

void QueueAdmin::add_partition() {
  protocol::CreatePartitionsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back({kQueueTopic, kQueuePartitions, std::nullopt});
  client_.send({}, request, 3, [this](const auto* /*response*/) { look_up_topic(); });
}

void QueueAdmin::delete_records() {
  const int64_t below = std::max<int64_t>(0, observer_.position(0) - queue_.machine.prng.between(0, 5));
  queue_.ledger(0).on_deletion_requested(below);
  queue_.machine.will_delete(kQueueTopic, 0, below);
  protocol::DeleteRecordsRequest request;
  request.timeout_ms = 1000;
  request.topics.push_back({kQueueTopic, {{0, below}}});
  client_.send(QueueContext::leader_of(0), request, 2,
               [this](const auto* /*response*/) { client_.back_off([this] { finish_step(); }); });
}

void QueueAdmin::await_zero_lag() {
  run([this] {
    protocol::DescribeShareGroupOffsetsRequest request;
    request.groups.push_back({kQueueGroup, std::nullopt});
    client_.send(queue_.coordinator, request, 1,
                 [this](const protocol::DescribeShareGroupOffsetsResponse* response) {
                   if (!response || response->groups.at(0).topics.empty()) return retry_step();
                   // The lag is -1 until the leader has stored something.
                   const auto without_lag =
                       std::ranges::count_if(response->groups[0].topics[0].partitions,
                                             [](const auto& p) { return p.error_code == 0 && p.lag <= 0; });
                   without_lag == kQueuePartitions ? finish_step() : retry_step();
                 });
  });
}

void QueueAdmin::reset_first_partition(int64_t start_offset) {
  run([this, start_offset] {
    protocol::AlterShareGroupOffsetsRequest request{kQueueGroup};
    request.topics.push_back({kQueueTopic, {{0, start_offset}}});
    client_.send(queue_.coordinator, request, 0,
                 [this](const protocol::AlterShareGroupOffsetsResponse* response) {
                   const bool done = error_in(response) == ErrorCode::kNone &&
                                     response->responses.at(0).partitions.at(0).error_code == 0;
                   done ? finish_step() : retry_step();
                 });
  });
}

}  // namespace moldau::sim
