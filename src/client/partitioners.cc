#include "client/partitioners.h"

#include <isa-l/crc.h>

#include <algorithm>
#include <cstdlib>

#include "client/newest_records.h"
#include "client/record_text.h"

namespace moldau::client {
namespace {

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

}  // namespace

const Partitioner kJavaPartitioner{"Java's (murmur2)", partition_of_key};

const Partitioner& find_partitioner(Cluster& cluster, const TopicInfo& topic) {
  const auto count = static_cast<int32_t>(topic.partitions.size());
  if (count < 2) return kJavaPartitioner;
  std::vector<const Partitioner*> fitting{&kJavaPartitioner, &kCrc32Partitioner, &kFnv1aPartitioner};
  sample_newest_records(cluster, topic, [&](int32_t partition, const RecordView& record) {
    if (record.key && !record.key->empty())
      std::erase_if(fitting, [&](const Partitioner* each) {
        return each->partition_of(as_text(*record.key), count) != partition;
      });
  });
  return fitting.empty() ? kJavaPartitioner : *fitting.front();
}

}  // namespace moldau::client
