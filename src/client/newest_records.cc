#include "client/newest_records.h"

#include <algorithm>

#include "security/authorizer/acl.h"

namespace moldau::client {
namespace {

constexpr size_t kSampledPartitions = 8;
constexpr int64_t kSampledOffsets = 5;  // of each

// So that a user who may only write causes no denied request.
bool may_read_topic(Cluster& cluster, const TopicInfo& topic) {
  protocol::MetadataRequest request{.allow_auto_topic_creation = false,
                                    .include_topic_authorized_operations = true};
  request.topics.emplace().emplace_back().name = topic.name;
  const auto reply = cluster.ask(request);
  return reply && !(*reply)->topics.empty() &&
         ((*reply)->topics.front().topic_authorized_operations &
          (1 << std::to_underlying(authorizer::AclOperation::kRead))) != 0;
}

std::map<TopicPartitionName, Reader::Position> newest_ranges(Cluster& cluster, const TopicInfo& topic) {
  std::vector<OffsetQuery> queries;
  for (const PartitionInfo& partition : topic.partitions)
    for (const int64_t which : {kEarliest, kLatest}) queries.push_back({topic.name, partition.index, which});
  std::set<BrokerId> unresponsive;
  const auto found = find_offsets_once(cluster, queries, unresponsive).value_or(std::vector<FoundOffset>());
  std::map<TopicPartitionName, Reader::Position> ranges;
  for (size_t i = 0; i < found.size() && ranges.size() < kSampledPartitions; i += 2)
    if (const auto start = found[i].known(), end = found[i + 1].known(); start && end && end > start)
      ranges[{topic.name, queries[i].partition}] = {std::max(*start, *end - kSampledOffsets), end};
  return ranges;
}

}  // namespace

void sample_newest_records(Cluster& cluster, const TopicInfo& topic,
                           const std::function<void(int32_t partition, const RecordView&)>& visit) {
  if (!may_read_topic(cluster, topic)) return;
  const auto take = [&](const std::string& /*topic*/, int32_t partition, const RecordView& record) {
    visit(partition, record);
    return true;
  };
  Reader reader(cluster, {.max_wait_ms = 0}, newest_ranges(cluster, topic));
  if (!reader.finished()) std::ignore = reader.poll(take, [](const std::string& /*warning*/) {});
}

}  // namespace moldau::client
