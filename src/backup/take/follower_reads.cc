// The Follower's requests to leaders.
#include <fmt/format.h>

#include <algorithm>

#include "backup/take/follower.h"
#include "protocol/messages/fetch.h"
#include "protocol/messages/list_offsets.h"

namespace moldau::backup {
namespace {

using std::chrono::milliseconds;

constexpr Duration kFailurePatience = std::chrono::seconds(3);
constexpr Duration kSilencePatience = std::chrono::seconds(30);  // tiered storage may be slow
constexpr int32_t kAllFetchesBytes = 8 << 20, kLeastFetchBytes = 1 << 20, kPartitionFetchBytes = 4 << 20;
constexpr size_t kMostPartitionsOfFetch = 2000;
constexpr int16_t kFirstFetchWithTopicIds = 13;

using LedPartitions = std::map<BrokerId, std::vector<FollowedPartition*>>;
using PartitionsByName = std::map<std::pair<std::string_view, int32_t>, FollowedPartition*>;

protocol::ListOffsetsRequest offsets_request(std::span<FollowedPartition* const> partitions,
                                             int64_t timestamp) {
  protocol::ListOffsetsRequest request{.replica_id = -1};
  for (const FollowedPartition* partition : partitions) {
    if (request.topics.empty() || request.topics.back().name != partition->topic->name)
      request.topics.push_back({.name = partition->topic->name});
    request.topics.back().partitions.push_back({partition->index, partition->leader_epoch, timestamp});
  }
  return request;
}

protocol::FetchRequest batches_request(std::span<FollowedPartition* const> partitions, size_t brokers) {
  protocol::FetchRequest request{
      .max_wait_ms = 100,
      .min_bytes = 1,
      .max_bytes = std::max(kAllFetchesBytes / static_cast<int32_t>(brokers), kLeastFetchBytes)};
  for (const FollowedPartition* partition : partitions) {
    if (request.topics.empty() || request.topics.back().topic != partition->topic->name)
      request.topics.push_back({.topic = partition->topic->name, .topic_id = partition->topic->id});
    request.topics.back().partitions.push_back({.partition = partition->index,
                                                .current_leader_epoch = partition->leader_epoch,
                                                .fetch_offset = partition->chain.fetch_offset().value,
                                                .partition_max_bytes = kPartitionFetchBytes});
  }
  return request;
}

PartitionsByName by_name(std::span<FollowedPartition* const> partitions) {
  PartitionsByName all;
  for (FollowedPartition* partition : partitions) all[{partition->topic->name, partition->index}] = partition;
  return all;
}

std::string code_text(int16_t code) {
  return std::string(error_name(static_cast<ErrorCode>(code)));
}

void take_offsets(const protocol::ListOffsetsResponse& response, PartitionsByName& asked,
                  const std::function<void(FollowedPartition&, Offset)>& take) {
  for (const auto& topic : response.topics) {
    for (const auto& found : topic.partitions) {
      const auto partition = asked.extract({topic.name, found.partition_index});
      if (!partition) continue;
      const bool is_known = found.error_code == 0 && found.offset >= 0;
      partition.mapped()->problem = is_known ? "" : code_text(found.error_code);
      if (is_known) take(*partition.mapped(), Offset(found.offset));
    }
  }
}

std::string problem_of(const Result<client::Reply<protocol::FetchResponse>>& reply) {
  return reply ? code_text(reply->message.error_code) : reply.error().message;
}

}  // namespace

void Follower::note_failure(FollowedPartition& partition, std::string problem, Instant since) {
  partition.problem = std::move(problem);
  partition.chain.is_confirmed = false;
  if (!partition.failing_since) partition.failing_since = since;
}

// ---- offsets

void Follower::list(Partitions partitions, int64_t timestamp,
                    const std::function<void(FollowedPartition&, Offset)>& take) {
  LedPartitions led;
  for (FollowedPartition* partition : partitions) {
    partition->problem = partition->leader == kNoBroker ? "it has no leader" : "its leader has not listed it";
    if (partition->leader != kNoBroker) led[partition->leader].push_back(partition);
  }
  std::vector<client::Cluster::Ask<protocol::ListOffsetsRequest>> asks;
  for (const auto& [broker, some] : led) asks.push_back({broker, offsets_request(some, timestamp)});
  const auto replies =
      cluster_.ask_each<protocol::ListOffsetsRequest>(asks, {1, 7}, cluster_.short_timeout());
  for (size_t i = 0; i < replies.size(); ++i) {
    PartitionsByName asked = by_name(led.at(asks[i].broker));
    if (!replies[i]) {
      for (const auto& [name, partition] : asked) partition->problem = replies[i].error().message;
      continue;
    }
    take_offsets(replies[i]->message, asked, take);
  }
}

void Follower::list_ends(Role role) {
  const std::vector<FollowedPartition*> all = partitions(role);
  for (FollowedPartition* partition : all) {
    partition->target.reset();
    partition->failing_since.reset();
    partition->was_restarted = false;
    partition->listed_ms = host_.wall_ms();
  }
  list(all, client::kLatest, [](FollowedPartition& partition, Offset end) { partition.target = end; });
}

void Follower::list_starts(Role role) {
  std::vector<FollowedPartition*> listed = partitions(role);
  std::erase_if(listed, [](const FollowedPartition* partition) { return !partition->target; });
  list_starts(listed);
  for (FollowedPartition* partition : listed)
    if (!partition->problem.empty()) partition->target.reset();
}

void Follower::list_starts(Partitions partitions) {
  list(partitions, client::kEarliest, [this](FollowedPartition& partition, Offset start) {
    if (partition.chain.id == kNoChain) return restart(partition, start, {});
    // After a fetch, the chain may have passed the end that was listed.
    const Offset end = partition.failing_since ? partition.chain.end : *partition.target;
    if (const std::string_view why = partition.chain.on_offsets(start, end); !why.empty())
      restart(partition, start, why);
  });
}

void Follower::restart(FollowedPartition& partition, Offset source_start, std::string_view why) {
  const int64_t skipped_before = partition.chain.skipped;
  partition.was_restarted = partition.chain.id != kNoChain;
  partition.chain = partition.chain.successor(host_.new_chain_id(), source_start);
  host_.on_new_chain(partition, why, partition.chain.skipped - skipped_before);
}

// ---- batches

Status Follower::copy(Role role) {
  std::vector<FollowedPartition*> wanted = partitions(role);
  client::Wire& wire = cluster_.wire();
  Instant progressed_at = wire.now(), looked_up_at = wire.now() - std::chrono::seconds(1);
  for (;;) {
    std::erase_if(wanted, [&](FollowedPartition* partition) {
      if (partition->is_level()) partition->chain.on_level(partition->listed_ms);
      return !partition->target || partition->chain.id == kNoChain || partition->is_level() ||
             (partition->failing_since && wire.now() - *partition->failing_since > kFailurePatience);
    });
    if (wanted.empty()) return {};
    TRY_ASSIGN(const bool has_progressed, fetch(wanted));
    TRY(host_.between_fetches());
    std::vector<FollowedPartition*> failing;
    std::ranges::copy_if(wanted, std::back_inserter(failing),
                         [](const auto* each) { return each->failing_since.has_value(); });
    if (!failing.empty() && wire.now() - looked_up_at >= milliseconds(200)) {
      update_leaders();
      list_starts(failing);  // retention may have overtaken them
      looked_up_at = wire.now();
    }
    if (has_progressed) {
      progressed_at = wire.now();
    } else if (wire.now() - progressed_at > kSilencePatience) {
      for (FollowedPartition* partition : wanted) partition->problem = "its leader returns no records";
      return {};
    } else {
      wire.pause(milliseconds(20));
    }
  }
}

Result<bool> Follower::fetch(Partitions partitions) {
  const Instant began = cluster_.wire().now();
  LedPartitions led;
  std::map<Uuid, std::string_view> names;
  for (FollowedPartition* partition : partitions) {
    names[partition->topic->id] = partition->topic->name;
    if (partition->leader == kNoBroker)
      note_failure(*partition, "it has no leader", began);
    else if (auto& some = led[partition->leader]; some.size() < kMostPartitionsOfFetch)
      some.push_back(partition);
  }
  std::vector<client::Cluster::Ask<protocol::FetchRequest>> asks;
  for (const auto& [broker, some] : led) asks.push_back({broker, batches_request(some, led.size())});
  const auto newest = static_cast<int16_t>(kFirstFetchWithTopicIds - (names.contains(Uuid()) ? 1 : 0));
  const auto replies = cluster_.ask_each<protocol::FetchRequest>(asks, {4, newest});
  bool has_progressed = false;
  int32_t throttle_ms = 0;
  for (size_t i = 0; i < replies.size(); ++i) {
    PartitionsByName asked = by_name(led.at(asks[i].broker));
    if (!replies[i] || replies[i]->message.error_code != 0) {
      for (const auto& [name, partition] : asked) note_failure(*partition, problem_of(replies[i]), began);
      continue;
    }
    throttle_ms = std::max(throttle_ms, replies[i]->message.throttle_time_ms);
    for (const auto& topic : replies[i]->message.responses) {
      const std::string_view name =
          replies[i]->version >= kFirstFetchWithTopicIds ? names[topic.topic_id] : topic.topic;
      for (const auto& data : topic.partitions) {
        const auto partition = asked.extract({name, data.partition_index});
        TRY_ASSIGN(const bool has_taken,
                   partition ? take(*partition.mapped(), data, replies[i]->frame) : false);
        has_progressed |= has_taken;
      }
    }
  }
  if (throttle_ms > 0) cluster_.wire().pause(std::min(from_ms(throttle_ms), kSilencePatience));  // a quota
  return has_progressed || throttle_ms > 0;
}

// True: the partition has come closer to its target.
Result<bool> Follower::take(FollowedPartition& partition, const auto& data, const Buffer& frame) {
  const Instant now = cluster_.wire().now();
  if (data.error_code != 0) {
    note_failure(partition, code_text(data.error_code), now);
    return false;
  }
  const Bytes bytes = data.records ? data.records->bytes() : Bytes();
  if (bytes.empty()) return false;
  Chain& chain = partition.chain;
  const Offset from = chain.end;
  const bool was_unchecked = chain.needs_check();
  const mirror::SourceLog source{Offset(data.log_start_offset), Offset(data.high_watermark)};
  const auto taken =
      chain.take(source, frame.slice(static_cast<size_t>(bytes.data() - frame.data()), bytes.size()),
                 partition.topic->delete_retention_ms, host_.wall_ms());
  if (!taken) {
    note_failure(partition, taken.error().message, now);
    return false;
  }
  partition.failing_since.reset();
  partition.problem.clear();
  if (!taken->broken.empty()) {
    restart(partition, std::clamp(source.start, Offset(0), chain.end), taken->broken);
    partition.target = std::min(partition.target.value_or(source.end), source.end);
    return true;
  }
  if (taken->batches.empty()) return was_unchecked && !chain.needs_check();
  TRY(host_.on_batches(partition, from, taken->batches));
  return true;
}

}  // namespace moldau::backup
