#include "client/consumer/assignors.h"

#include <algorithm>

namespace moldau::client {
namespace {

std::vector<size_t> subscribers_of(const std::string& topic, std::span<const Subscription> members) {
  std::vector<size_t> subscribers;
  for (size_t i = 0; i < members.size(); ++i)
    if (members[i].topics.contains(topic)) subscribers.push_back(i);
  return subscribers;
}

MemberAssignments assign_ranges(std::span<const Subscription> members, const PartitionCounts& counts) {
  MemberAssignments assigned(members.size());
  for (const auto& [topic, count] : counts) {
    const std::vector<size_t> subscribers = subscribers_of(topic, members);
    auto remaining = static_cast<int64_t>(subscribers.size());
    int32_t next = 0;
    for (const size_t member : subscribers) {
      const int64_t end = next + (count - next + remaining - 1) / remaining;
      while (next < end) assigned[member].insert({topic, next++});
      --remaining;
    }
  }
  return assigned;
}

MemberAssignments assign_round_robin(std::span<const Subscription> members, const PartitionCounts& counts) {
  MemberAssignments assigned(members.size());
  size_t turn = 0;
  for (const auto& [topic, count] : counts) {
    if (subscribers_of(topic, members).empty()) continue;
    for (int32_t partition = 0; partition < count; ++partition) {
      while (!members[turn % members.size()].topics.contains(topic)) ++turn;
      assigned[turn++ % members.size()].insert({topic, partition});
    }
  }
  return assigned;
}

// If two members claim a partition, the one with the newer generation owns it.
std::map<TopicPartitionName, size_t> current_owners(std::span<const Subscription> members) {
  std::map<TopicPartitionName, size_t> owners;
  for (size_t i = 0; i < members.size(); ++i) {
    for (const TopicPartitionName& name : members[i].owned) {
      size_t& owner = owners.try_emplace(name, i).first->second;
      if (members[i].generation > members[owner].generation) owner = i;
    }
  }
  return owners;
}

MemberAssignments assign_cooperatively(std::span<const Subscription> members, const PartitionCounts& counts) {
  const std::map<TopicPartitionName, size_t> owners = current_owners(members);
  MemberAssignments assigned(members.size());
  std::vector<TopicPartitionName> unowned;
  for (const auto& [topic, count] : counts) {
    if (subscribers_of(topic, members).empty()) continue;
    for (int32_t partition = 0; partition < count; ++partition) {
      const auto owner = owners.find({topic, partition});
      if (owner != owners.end() && members[owner->second].topics.contains(topic))
        assigned[owner->second].insert({topic, partition});
      else
        unowned.push_back({topic, partition});
    }
  }
  const auto least_loaded = [&](const std::string& topic) {
    return std::ranges::min(subscribers_of(topic, members), {}, [&](size_t i) { return assigned[i].size(); });
  };
  for (const TopicPartitionName& name : unowned) assigned[least_loaded(name.topic)].insert(name);
  for (bool moved = true; moved;) {
    moved = false;
    for (auto& from : assigned) {
      for (auto name = from.begin(); name != from.end();) {
        auto& to = assigned[least_loaded(name->topic)];
        const auto candidate = name++;
        if (to.size() + 1 >= from.size()) continue;
        to.insert(from.extract(candidate));
        moved = true;
      }
    }
  }
  for (size_t i = 0; i < assigned.size(); ++i) {
    std::erase_if(assigned[i], [&](const TopicPartitionName& name) {
      const auto owner = owners.find(name);
      return owner != owners.end() && owner->second != i;
    });
  }
  return assigned;
}

}  // namespace

MemberAssignments assign_partitions(std::string_view assignor, std::span<const Subscription> members,
                                    const PartitionCounts& counts) {
  if (assignor == "range") return assign_ranges(members, counts);
  if (assignor == "roundrobin") return assign_round_robin(members, counts);
  return assign_cooperatively(members, counts);
}

}  // namespace moldau::client
