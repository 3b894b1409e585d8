#include "controller/healing/user_throttles.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/auto_heal.h"
#include "config/throttle_lists.h"
#include "config/value.h"
#include "controller/healing/journal.h"

namespace moldau::healing {
namespace {

constexpr std::string_view kThrottleLists[] = {config::kLeaderThrottledReplicas,
                                               config::kFollowerThrottledReplicas};
constexpr ConfigResourceView kNotesResource{ConfigType::kBroker, kHealingJournalResource};
constexpr size_t kEndedTopicsPerPass = 50;  // each may rewrite two lists of 32 KB

std::set<int32_t> noted_partitions(const std::string* note) {
  std::set<int32_t> partitions;
  if (!note) return partitions;
  for (const std::string_view word : config::split_list(*note))
    partitions.insert(static_cast<int32_t>(config::parse_integer(word).value_or(-1)));
  return partitions;
}

class ThrottleEnding {
 public:
  explicit ThrottleEnding(const ClusterImage& image) : image_(image) {}

  EndedThrottles run(const ConfigValues& notes) && {
    notes.for_each([&](const std::string& key, const std::string& value) {
      if (key.starts_with(kUserThrottlePrefix) && !ended_.more) review(key, noted_partitions(&value));
    });
    if (!brokers_.empty()) end_rates();
    return std::move(ended_);
  }

 private:
  void review(const std::string& key, const std::set<int32_t>& partitions) {
    const TopicImage* topic =
        image_.topic(Uuid::parse(key.substr(kUserThrottlePrefix.size())).value_or(Uuid()));
    const auto moves = [&](int32_t index) {
      const PartitionRegistration* partition = topic->partition(PartitionId(index));
      return partition && partition->is_reassigning();
    };
    if (topic && std::ranges::any_of(partitions, moves)) return;
    ended_.more = topics_++ == kEndedTopicsPerPass;
    if (ended_.more) return;
    add_config_record(ended_.records, kNotesResource, key, std::nullopt);
    if (topic)
      end_entries(*topic, partitions);
    else  // its lists are gone, and with them the brokers' ids
      image_.brokers().for_each(
          [&](BrokerId id, const BrokerRegistration& /*broker*/) { brokers_.insert(id.value); });
  }

  void end_entries(const TopicImage& topic, const std::set<int32_t>& partitions) {
    for (const std::string_view key : kThrottleLists) {
      const std::string* list = image_.config(ConfigType::kTopic, topic.name, key);
      if (!list) continue;
      const auto rest = config::filter_throttle_list(*list, [&](int32_t partition, int32_t broker) {
        if (partitions.contains(partition)) brokers_.insert(broker);
        return !partitions.contains(partition);
      });
      if (rest != *list) add_config_record(ended_.records, {ConfigType::kTopic, topic.name}, key, rest);
      changed_[list] = rest.value_or("");
    }
  }

  void end_rates() {
    image_.topics().for_each([&](const Uuid& /*id*/, const TopicImage& topic) {
      for (const std::string_view key : kThrottleLists) {
        const std::string* list =
            brokers_.empty() ? nullptr : image_.config(ConfigType::kTopic, topic.name, key);
        if (list) config::erase_throttled_brokers(changed_.contains(list) ? changed_[list] : *list, brokers_);
      }
    });
    for (const int32_t id : brokers_) {
      const std::string name = std::to_string(id);
      for (const std::string_view key : {config::kLeaderThrottledRate, config::kFollowerThrottledRate})
        if (image_.config(ConfigType::kBroker, name, key))
          add_config_record(ended_.records, {ConfigType::kBroker, name}, key, std::nullopt);
    }
  }

  const ClusterImage& image_;
  EndedThrottles ended_;
  size_t topics_ = 0;
  std::set<int32_t> brokers_;                          // whose rates may be unused now
  std::map<const std::string*, std::string> changed_;  // the lists of the image, with their new values
};

}  // namespace

RecordBuffer note_user_throttles(const ClusterImage& image, std::span<const TopicPartition> moving) {
  RecordBuffer records;
  std::optional<Journal> journal;
  for (auto next = moving.begin(); next != moving.end();) {
    const TopicImage& topic = *image.topic(next->topic_id);
    const auto first = next;
    while (next != moving.end() && next->topic_id == topic.id) ++next;
    const std::string* list =
        image.config(ConfigType::kTopic, topic.name, config::kFollowerThrottledReplicas);
    if (!list) continue;
    if (!journal) journal = Journal::read(image);
    const std::string key = std::string(kUserThrottlePrefix) + topic.id.text();
    std::set<int32_t> noted = noted_partitions(image.config(kNotesResource.type, kNotesResource.name, key));
    const size_t before = noted.size();
    config::filter_throttle_list(*list, [&](int32_t index, int32_t broker) {
      const TopicPartition which{topic.id, PartitionId(index)};
      if (std::binary_search(first, next, which) && !journal->moves.contains(which) &&
          image.partition(which)->adding_replicas.contains(BrokerId(broker)))
        noted.insert(index);
      return false;
    });
    const std::string value = fmt::format("{}", fmt::join(noted, ","));
    if (noted.size() > before && value.size() <= kMaxRecordStringBytes)
      add_config_record(records, kNotesResource, key, value);
  }
  return records;
}

EndedThrottles end_user_throttles(const ClusterImage& image) {
  const ConfigValues* notes = image.configs(kNotesResource.type, kNotesResource.name);
  return notes ? ThrottleEnding(image).run(*notes) : EndedThrottles();
}

}  // namespace moldau::healing
