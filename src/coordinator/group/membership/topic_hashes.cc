#include "coordinator/group/membership/topic_hashes.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>

#include "base/java_text.h"

namespace moldau {
namespace {

// The bytes that hash4j, which Kafka uses, feeds to XXH3: numbers are little-endian, and a string is its UTF-16 units followed by
// their count.
class HashInput {
 public:
  template <class Integer>
  void put(Integer value) {
    for (size_t i = 0; i < sizeof(Integer); ++i)
      bytes_ += static_cast<char>(static_cast<uint64_t>(value) >> (8 * i));
  }
  void put_string(const std::u16string& text) {
    for (const char16_t unit : text) put(unit);
    put(static_cast<int32_t>(text.size()));
  }
  bool empty() const { return bytes_.empty(); }
  int64_t hash() const { return static_cast<int64_t>(XXH3_64bits(bytes_.data(), bytes_.size())); }

 private:
  std::string bytes_;
};

}  // namespace

int64_t topic_hash(const TopicImage& topic, const ClusterImage& image) {
  HashInput input;
  input.put(uint8_t{0});  // the version of this layout
  input.put(topic.id.high);
  input.put(topic.id.low);
  input.put_string(java_chars(topic.name));
  input.put(static_cast<int32_t>(topic.partitions.size()));
  std::vector<std::u16string> racks;
  topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
    input.put(index.value);
    racks.clear();
    for (const int32_t replica : partition.replicas.raw())
      if (const BrokerRegistration* broker = image.broker(BrokerId(replica)); broker && broker->rack)
        racks.push_back(java_chars(*broker->rack));
    std::ranges::sort(racks);
    for (const std::u16string& rack : racks) {
      input.put(static_cast<int32_t>(rack.size()));
      input.put_string(rack);
    }
  });
  return input.hash();
}

int64_t TopicHashes::combined(const PersistentMap<std::string, int32_t>& topics, const ClusterImage& image) {
  HashInput input;
  topics.for_each([&](const std::string& name, int32_t /*subscribers*/) {
    const TopicImage* topic = image.topic(name);
    if (!topic) return;
    const auto [at, is_new] = hashes_.try_emplace(topic->id);
    if (is_new) at->second = topic_hash(*topic, image);
    input.put(at->second);
  });
  return input.empty() ? 0 : input.hash();
}

}  // namespace moldau
