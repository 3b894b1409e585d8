#include "client/partitioners.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <cstdlib>

#include "client/reader.h"
#include "client/record_text.h"
#include "security/authorizer/acl.h"

namespace moldau::client {
namespace {

constexpr size_t kSampledPartitions = 8;
constexpr int64_t kSampledOffsets = 5;  // of each

int32_t crc32_partition(std::string_view key, int32_t partitions) {
  return static_cast<int32_t>(crc32_gzip_refl(0, as_bytes(key).data(), key.size()) %
                              static_cast<uint32_t>(partitions));
}

int32_t fnv1a_partition(std::string_view key, int32_t partitions) {
  uint32_t hash = 0x811c9dc5;
  for (const uint8_t byte : as_bytes(key)) hash = (hash ^ byte) * 0x01000193;
  return std::abs(static_cast<int32_t>(hash) % partitions);
}

constexpr Partitioner kCrc32Partitioner{"librdkafka's (CRC-32)", crc32_partition},
    kFnv1aPartitioner{"Sarama's (FNV-1a)", fnv1a_partition};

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

const Partitioner kJavaPartitioner{"Java's (murmur2)", partition_of_key};

const Partitioner& find_partitioner(Cluster& cluster, const TopicInfo& topic) {
  const auto count = static_cast<int32_t>(topic.partitions.size());
  if (count < 2 || !may_read_topic(cluster, topic)) return kJavaPartitioner;
  std::vector<const Partitioner*> fitting{&kJavaPartitioner, &kCrc32Partitioner, &kFnv1aPartitioner};
  const auto compare = [&](const std::string& /*topic*/, int32_t partition, const RecordView& record) {
    if (record.key && !record.key->empty())
      std::erase_if(fitting, [&](const Partitioner* each) {
        return each->partition_of(as_text(*record.key), count) != partition;
      });
    return true;
  };
  Reader reader(cluster, {.max_wait_ms = 0}, newest_ranges(cluster, topic));
  if (!reader.finished()) std::ignore = reader.poll(compare, [](const std::string& /*warning*/) {});
  return fitting.empty() ? kJavaPartitioner : *fitting.front();
}

}  // namespace moldau::client
