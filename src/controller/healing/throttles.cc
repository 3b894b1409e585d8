#include "controller/healing/throttles.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "config/value.h"

namespace moldau::healing {
namespace {

using Entries = std::set<std::string, std::less<>>;  // PARTITION:BROKER
using Needs = std::map<ThrottleKey, Entries>;        // a broker's key has no entries

void add_needs(Needs& needs, const TopicPartition& which, const ReplicaList& replicas,
               const ReplicaList& adding) {
  for (const int32_t id : replicas.raw()) {
    const std::string side = adding.contains(BrokerId(id)) ? "follower" : "leader";
    needs.try_emplace({ConfigType::kBroker, std::to_string(id), side});
    needs[{ConfigType::kTopic, which.topic_id.text(), side}].insert(
        fmt::format("{}:{}", which.partition.value, id));
  }
}

// Each update gets what healing owned of the key, and returns what it owns afterwards.
struct ThrottleUpdate {
  const ClusterImage& image;
  RecordBuffer& records;
  Needs own = {}, users = {};

  std::string rate(const ThrottleKey& key, const std::string& owned, const std::string& wanted) const {
    const std::string name = key.side + ".replication.throttled.rate";
    const std::string* now = image.config(key.type, key.resource, name);
    if (now && *now != owned) return {};
    if (own.contains(key) && !image.config(key.type, "", name)) {
      if (!now || *now != wanted) add_config_record(records, {key.type, key.resource}, name, wanted);
      return wanted;
    }
    if (now && users.contains(key)) return owned;
    if (now) add_config_record(records, {key.type, key.resource}, name, std::nullopt);
    return {};
  }

  std::string list(const ThrottleKey& key, const std::string& owned) const {
    const TopicImage* topic = image.topic(*Uuid::parse(key.resource));
    if (!topic) return {};
    const std::string name = key.side + ".replication.throttled.replicas";
    const std::string* now = image.config(key.type, topic->name, name);
    const auto before = config::split_list(now ? std::string_view(*now) : std::string_view());
    if (std::ranges::count(before, "*") > 0) return {};
    std::vector<std::string_view> after = before, kept;
    for (const std::string_view entry : config::split_list(owned)) {
      if (!has(own, key, entry) && !has(users, key, entry))
        std::erase(after, entry);
      else if (std::ranges::count(before, entry) > 0)
        kept.push_back(entry);
    }
    if (const auto needed = own.find(key); needed != own.end()) {
      for (const std::string& entry : needed->second) {
        if (std::ranges::count(before, entry) > 0) continue;
        after.emplace_back(entry);
        kept.emplace_back(entry);
      }
    }
    const std::string value = fmt::format("{}", fmt::join(after, ","));
    if (value.size() > kMaxRecordStringBytes) return owned;
    if (after != before)
      add_config_record(records, {key.type, topic->name}, name,
                        value.empty() ? std::nullopt : std::optional<std::string_view>(value));
    return fmt::format("{}", fmt::join(kept, ","));
  }

  static bool has(const Needs& needs, const ThrottleKey& key, std::string_view entry) {
    const auto at = needs.find(key);
    return at != needs.end() && at->second.contains(entry);
  }
};

}  // namespace

void plan_throttles(const ClusterImage& image, int64_t rate, std::span<const TopicPartition> user_moves,
                    Journal& journal, RecordBuffer& records) {
  if (journal.moves.empty() && journal.throttles.empty()) return;
  ThrottleUpdate update{image, records};
  for (const auto& [which, move] : journal.moves) {
    const ReplicaAssignment assignment = move.assignment();
    add_needs(update.own, which, assignment.replicas, assignment.adding);
  }
  for (const TopicPartition& which : user_moves) {
    const PartitionRegistration& partition = *image.partition(which);
    add_needs(update.users, which, partition.replicas, partition.adding_replicas);
  }
  for (const auto& [key, entries] : update.own) journal.throttles.try_emplace(key);
  for (auto& [key, owned] : journal.throttles)
    owned = key.type == ConfigType::kBroker ? update.rate(key, owned, std::to_string(rate))
                                            : update.list(key, owned);
  std::erase_if(journal.throttles, [](const auto& entry) { return entry.second.empty(); });
}

}  // namespace moldau::healing
