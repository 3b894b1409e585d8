#include "coordinator/group/driver/share_offsets.h"

#include <set>
#include <utility>

namespace moldau {
namespace {

using ShareOffsetsOfGroup =
    protocol::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponseGroup;
using ShareOffsetOfPartition =
    protocol::DescribeShareGroupOffsetsResponse::DescribeShareGroupOffsetsResponsePartition;

// Together they stay below the request timeout of clients.
constexpr Duration kShareSummaryTimeout = std::chrono::seconds(15);
constexpr Duration kShareLagTimeout = std::chrono::seconds(5);

ShareOffsetOfPartition without_share_offset(int32_t partition) {
  return {.partition_index = partition, .start_offset = kUninitializedStartOffset.value};
}

void list_share_partitions(const membership::Assignment& partitions, const ClusterImage& image,
                           ShareOffsetsOfGroup& group) {
  for (const TopicPartition& id : partitions) {
    const TopicImage* topic = image.topic(id.topic_id);
    if (!topic) continue;
    if (group.topics.empty() || group.topics.back().topic_id != id.topic_id)
      group.topics.push_back({topic->name, topic->id, {}});
    group.topics.back().partitions.push_back(without_share_offset(id.partition.value));
  }
}

bool has_share_lag(const ShareStateCalls::Summary& summary) {
  return summary.start_offset.value >= 0 && summary.delivery_complete_count >= 0;
}

void fill_share_offset(const ShareStateCalls::Summary& summary, const Offset* high_watermark,
                       ShareOffsetOfPartition& out) {
  out.start_offset = summary.start_offset.value;
  out.leader_epoch = summary.leader_epoch.value;
  if (summary.error == ErrorCode::kCoordinatorNotAvailable) {
    out.error_code = static_cast<int16_t>(summary.error);
    out.error_message = "The partition's share coordinator did not respond.";
  }
  if (!has_share_lag(summary)) return;
  if (!high_watermark) {
    out.error_code = static_cast<int16_t>(ErrorCode::kLeaderNotAvailable);
    out.error_message = "The partition's leader did not report its end offset.";
  } else if (__builtin_sub_overflow(high_watermark->value - out.start_offset, summary.delivery_complete_count,
                                    &out.lag)) {
    out.lag = -1;
  }
}

}  // namespace

// ---- changes

template <class Request>
void ShareOffsets::change(ports::GroupCommand command) {
  using share_group::ChangeResult;
  using share_group::StatePlanner;
  // The shard's lane fills in the response before it replies.
  struct Messages {
    ports::Kept<Request> request;
    typename Request::Response response;
  };
  const auto messages = std::make_shared<Messages>();
  messages->request = ports::from_any<Request>(std::move(command.request));
  const std::string_view group = messages->request.message.group_id;
  if (group.empty()) return command.answer(fail(ErrorCode::kInvalidGroupId, "The group id is empty."));
  io::Lane& from = *command.context.lane;
  p_.shards.start<ChangeResult>(
      from, p_.shards.place_of(from, group),
      [messages, group](HostedGroups& hosted, ShardOperation& operation, ShareStateChanges::Reply reply) {
        const auto begin = [messages](StatePlanner& planner, Instant now) {
          return planner.begin(messages->request.message, messages->response, now);
        };
        hosted.share_changes().submit(operation, std::string(group), begin, std::move(reply));
      },
      [messages, answer = std::move(command.answer)](const Result<ChangeResult>& result) mutable {
        if (!result) return answer(std::unexpected(result.error()));
        result->add_errors(messages->response);
        answer(kept_response(std::move(messages->response)));
      });
}

void ShareOffsets::alter(ports::GroupCommand command) {
  change<protocol::AlterShareGroupOffsetsRequest>(std::move(command));
}

void ShareOffsets::remove(ports::GroupCommand command) {
  change<protocol::DeleteShareGroupOffsetsRequest>(std::move(command));
}

void ShareOffsets::delete_state(io::Lane& from, const std::vector<std::string_view>& groups, io::Task done) {
  using Reply = ShareStateChanges::Reply;
  // Calls `reply` at the last of `count` calls, which come from one lane.
  const auto after = [](size_t count, Reply reply) {
    return [left = std::make_shared<std::pair<size_t, Reply>>(count, std::move(reply))](
               const Result<share_group::ChangeResult>& /*result*/) {
      if (--left->first == 0) std::exchange(left->second, nullptr)({});
    };
  };
  std::map<PartitionId, std::vector<std::string_view>> by_shard;
  for (const std::string_view group : groups)
    by_shard[p_.shards.place_of(from, group).partition].push_back(group);
  if (by_shard.empty()) return done();
  const auto shard_done =
      after(by_shard.size(), [done = std::move(done)](const auto& /*result*/) mutable { done(); });
  for (auto& entry : by_shard) {
    const ShardPlace place = p_.shards.place_of(from, entry.second.front());
    auto begin = [after, ids = std::move(entry.second)](HostedGroups& hosted, ShardOperation& operation,
                                                        Reply reply) mutable {
      std::erase_if(ids, [&](std::string_view id) {
        const Group* group = hosted.shard().groups().find(id);
        return !group || !group->is_empty() || !group->has_remote_state();
      });
      if (ids.empty()) return operation.respond<share_group::ChangeResult>(std::move(reply), {});
      const auto group_done = after(ids.size(), std::move(reply));
      for (const std::string_view id : ids)
        hosted.share_changes().submit(
            operation, std::string(id),
            [id](share_group::StatePlanner& planner, Instant) { return planner.begin_group_deletion(id); },
            group_done);
    };
    p_.shards.start<share_group::ChangeResult>(from, place, std::move(begin), shard_done);
  }
}

// ---- descriptions

void ShareOffsets::describe(ports::GroupCommand command) {
  p_.leaders.lane.run([this, command = std::move(command)]() mutable {
    const auto running = descriptions_.emplace(descriptions_.end(), std::move(command));
    running->image = p_.image;
    if (closed_ || !p_.image) return finish(running, fail(ErrorCode::kCoordinatorNotAvailable));
    list_partitions(running);
  });
}

// As in Kafka, only a request for all topics needs the group's coordinator.
void ShareOffsets::list_partitions(Running running) {
  std::vector<std::pair<size_t, std::string>> whole;  // the groups without topics, and their indexes
  std::vector<ShardPlace> places;
  for (const auto& group :
       running->command.request.message.as<protocol::DescribeShareGroupOffsetsRequest>().groups) {
    ShareOffsetsOfGroup& described = running->response.groups.emplace_back();
    described.group_id = group.group_id;
    if (!group.topics) {
      running->listed_groups.insert(group.group_id);
      whole.emplace_back(running->response.groups.size() - 1, group.group_id);
      places.push_back(p_.shards.place_of(p_.leaders.lane, group.group_id));
      continue;
    }
    for (const auto& topic : *group.topics) {
      const TopicImage* known = running->image->topic(topic.topic_name);
      described.topics.push_back({topic.topic_name, known ? known->id : Uuid(), {}});
      for (const int32_t index : topic.partitions)
        described.topics.back().partitions.push_back(without_share_offset(index));
    }
  }
  using State = std::shared_ptr<const share_group::StatePartitions>;
  p_.shards.run_at_each<State>(
      p_.leaders.lane, places,
      [whole](HostedGroups& hosted, ShardOperation&, size_t i) -> Result<State> {
        const auto* group = hosted.shard().groups().find<share_group::ShareGroup>(whole[i].second);
        return group ? group->state : nullptr;
      },
      running->lifetime.guard([this, running, whole](const std::vector<Result<State>>& states) {
        for (size_t i = 0; i < states.size(); ++i) {
          ShareOffsetsOfGroup& group = running->response.groups[whole[i].first];
          if (!states[i])
            group.error_code = static_cast<int16_t>(states[i].error().code);
          else if (*states[i])
            list_share_partitions((*states[i])->initialized, *running->image, group);
        }
        read_summaries(running);
      }));
}

void ShareOffsets::read_summaries(Running running) {
  for (auto& group : running->response.groups) {
    for (auto& topic : group.topics) {
      for (auto& partition : topic.partitions) {
        const TopicPartition id{topic.topic_id, PartitionId(partition.partition_index)};
        if (group.group_id.empty() || !running->image->partition(id)) continue;
        running->targets.push_back({group.group_id, id});
        running->results.push_back(&partition);
      }
    }
  }
  running->calls.emplace(p_.leaders.lane, running->targets,
                         ShareStateCalls::read_summaries(p_.leaders.lane, p_.state), kShareSummaryTimeout,
                         [this, running](std::vector<ShareStateCalls::Summary> summaries) {
                           running->summaries = std::move(summaries);
                           read_high_watermarks(running);
                         });
}

void ShareOffsets::read_high_watermarks(Running running) {
  std::set<TopicPartition> needed;
  for (size_t i = 0; i < running->targets.size(); ++i) {
    if (running->listed_groups.contains(running->targets[i].group)) running->summaries[i].restart_if_lost();
    if (has_share_lag(running->summaries[i])) needed.insert(running->targets[i].partition);
  }
  QueriesByLeader queries;
  for (const TopicPartition& id : needed)
    if (const PartitionRegistration* partition = p_.image->partition(id);
        partition && partition->has_leader())
      queries[partition->leader].push_back(
          {.partition = id, .current_leader_epoch = partition->leader_epoch});
  running->lookup.emplace(
      p_.leaders, p_.image, queries, kShareLagTimeout, [this, running](const HighWatermarks& found) {
        for (size_t i = 0; i < running->targets.size(); ++i) {
          const auto end = found.find(running->targets[i].partition);
          fill_share_offset(running->summaries[i], end == found.end() ? nullptr : &end->second,
                            *running->results[i]);
        }
        finish(running, kept_response(std::move(running->response)));
      });
}

void ShareOffsets::finish(Running running, Result<ports::KeptAny> result) {
  ports::GroupCommand command = std::move(running->command);
  descriptions_.erase(running);
  io::Lane& from = *command.context.lane;
  from.run([command = std::move(command), result = std::move(result)]() mutable {
    command.answer(std::move(result));
  });
}

void ShareOffsets::close() {
  closed_ = true;
  while (!descriptions_.empty()) finish(descriptions_.begin(), fail(ErrorCode::kCoordinatorNotAvailable));
}

}  // namespace moldau
