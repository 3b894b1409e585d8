#include "replication/driver/alter_partition_sender.h"

#include <fmt/format.h>

#include <utility>

#include "base/assert.h"

namespace moldau {
namespace {

constexpr Duration kAgainAfter = std::chrono::milliseconds(50);  // as Kafka

}  // namespace

void AlterPartitionSender::submit(const TopicPartition& id, IsrChange change) {
  p_.lane.run(lifetime_.guard([this, id, change = std::move(change)]() mutable {
    if (stopped_) return;
    waiting_.insert_or_assign(id, std::move(change));
    if (in_flight_.empty() && !again_) send();
  }));
}

void AlterPartitionSender::stop() {
  stopped_ = true;
  again_.cancel();
}

void AlterPartitionSender::send() {
  if (stopped_ || waiting_.empty()) return;
  ASSERT(in_flight_.empty(), "one AlterPartition request at a time");
  in_flight_ = std::exchange(waiting_, {});
  ports::RequestContext caller{.lane = &p_.lane, .version = protocol::AlterPartitionRequest::kVersions.last};
  p_.controller.submit<protocol::AlterPartitionRequest>(
      std::move(caller), {request(), {}, {}},
      lifetime_.guard([this](const Reply& reply) { on_reply(reply); }));
}

protocol::AlterPartitionRequest AlterPartitionSender::request() const {
  protocol::AlterPartitionRequest request;
  request.broker_id = p_.self.value;
  request.broker_epoch = p_.broker_epoch().value;
  for (const auto& [id, change] : in_flight_) {
    if (request.topics.empty() || request.topics.back().topic_id != id.topic_id)
      request.topics.emplace_back().topic_id = id.topic_id;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = id.partition.value;
    partition.leader_epoch = change.leader_epoch.value;
    partition.partition_epoch = change.partition_epoch.value;
    if (change.slack) partition.slack = *change.slack;
    for (const IsrMember& member : change.isr)
      partition.new_isr_with_epochs.push_back({member.id.value, member.epoch.value});
  }
  return request;
}

void AlterPartitionSender::on_reply(const Reply& reply) {
  Changes sent = std::exchange(in_flight_, {});
  // First, so that a partition on this lane that proposes again within deliver() starts no second request.
  again_ = p_.lane.after(kAgainAfter, [this] {
    again_.cancel();
    send();
  });
  bool repeats = false;  // a leader will submit the same proposal again
  const ErrorCode error = reply ? static_cast<ErrorCode>(reply->message.error_code) : reply.error().code;
  if (error == ErrorCode::kNone) {
    for (const auto& topic : reply->message.topics) {
      for (const auto& partition : topic.partitions) {
        const auto asked = sent.extract({topic.topic_id, PartitionId(partition.partition_index)});
        if (asked.empty()) continue;
        IsrAnswer answer{static_cast<ErrorCode>(partition.error_code),
                         LeaderEpoch(partition.leader_epoch),
                         PartitionEpoch(partition.partition_epoch),
                         {}};
        for (int32_t id : partition.isr) answer.isr.emplace_back(id);
        if (answer.error == ErrorCode::kInvalidUpdateVersion)
          p_.logger.limited(
              io::Level::kInfo, "replication",
              fmt::format("the controller has refused a new ISR for partition {} of topic {} with "
                          "INVALID_UPDATE_VERSION; the ISR stays until newer metadata arrives",
                          partition.partition_index, topic.topic_id.text()));
        repeats |=
            answer.error == ErrorCode::kNotController || answer.error == ErrorCode::kUnknownServerError;
        deliver(asked.key(), asked.mapped(), std::move(answer));
      }
    }
  } else {
    p_.logger.warn("replication",
                   "AlterPartition failed and will be retried: " + std::string(error_name(error)));
  }
  const bool backs_off = repeats || !sent.empty();
  waiting_.merge(sent);  // what has no answer, unless there is something newer
  if (backs_off) return;
  again_.cancel();
  send();
}

void AlterPartitionSender::deliver(const TopicPartition& id, const IsrChange& change, IsrAnswer answer) {
  PartitionLane& lane = p_.partitions.lane(p_.partitions.lane_of(id));
  lane.lane().run(
      [&lane, id, number = change.number, epoch = change.leader_epoch, answer = std::move(answer)] {
        // Numbers start again when a broker regains a leadership, so the number alone could match a later proposal.
        const auto partition = lane.find(id);
        if (partition && partition->leader() && partition->leader()->epoch() == epoch)
          partition->role().on_isr_answer(number, answer);
      });
}

}  // namespace moldau
