#include "operations/admin/hanging_search.h"

#include "client/topics.h"
#include "operations/admin/transaction_requests.h"

namespace moldau::client {
namespace {

// The last stable offset is read second, so a partition counts only if its transaction was open at both requests.
Result<std::set<TopicPartitionName>> partitions_with_unstable_records(
    Cluster& cluster, const std::vector<TopicPartitionName>& partitions) {
  std::vector<OffsetQuery> queries;
  queries.reserve(partitions.size());
  for (const TopicPartitionName& name : partitions) queries.push_back({name.topic, name.partition, kLatest});
  TRY_ASSIGN(const auto ends, find_offsets(cluster, queries));
  TRY_ASSIGN(const auto stable, find_offsets(cluster, queries, true));
  std::set<TopicPartitionName> unstable;
  for (size_t i = 0; i < partitions.size(); ++i)
    if (stable[i].known() && stable[i].offset < ends[i].known().value_or(0)) unstable.insert(partitions[i]);
  return unstable;
}

// Metadata reports the permissions without a denial in the audit log.
Status remove_unreadable(Cluster& cluster, std::set<TopicPartitionName>& partitions) {
  constexpr int32_t kReadBit = 1 << 3;
  protocol::MetadataRequest request{.include_topic_authorized_operations = true};
  for (const TopicPartitionName& name : partitions)
    if (request.topics->empty() || request.topics->back().name != name.topic)
      request.topics->emplace_back().name = name.topic;
  TRY_ASSIGN(const auto reply, cluster.metadata(std::move(request)));
  std::set<std::string_view> readable;
  for (const auto& topic : reply->topics)
    if ((topic.topic_authorized_operations & kReadBit) != 0) readable.insert(topic.name.value_or(""));
  std::erase_if(partitions, [&](const TopicPartitionName& name) { return !readable.contains(name.topic); });
  return {};
}

// Only an ACL for all transactional ids applies to the id `*`.
bool may_describe_all_transactions(Cluster& cluster) {
  const auto described = describe_transaction(cluster, "*");
  return described || described.error().code == ErrorCode::kTransactionalIdNotFound;
}

}  // namespace

Result<std::vector<OpenTransaction>> find_hanging_transactions(Cluster& cluster,
                                                               const std::set<TopicPartitionName>& partitions,
                                                               std::optional<BrokerId> replica,
                                                               WallMs written_before) {
  TRY_ASSIGN(auto suspects, find_open_transactions(cluster, partitions, replica));
  std::erase_if(suspects, [&](const OpenTransaction& open) { return idle_ms(open, written_before) <= 0; });
  TRY_ASSIGN(const auto known, describe_producers_transactions(cluster, suspects));
  std::erase_if(suspects, [&](const OpenTransaction& open) { return owner_of(open, known) != nullptr; });

  // A transaction that ended between the two lookups has no owner either.
  std::set<TopicPartitionName> affected;
  for (const OpenTransaction& open : suspects) affected.insert(open.partition);
  TRY_ASSIGN(const auto later, find_open_transactions(cluster, affected, replica));
  return still_open(std::move(suspects), later);
}

Result<std::vector<OpenTransaction>> survey_hanging_transactions(
    Cluster& cluster, const std::vector<TopicPartitionName>& partitions, WallMs written_before) {
  TRY_ASSIGN(auto unstable, partitions_with_unstable_records(cluster, partitions));
  if (!unstable.empty()) TRY(remove_unreadable(cluster, unstable));
  TRY_ASSIGN(auto hanging, find_hanging_transactions(cluster, unstable, std::nullopt, written_before));
  if (!hanging.empty() && !may_describe_all_transactions(cluster)) hanging.clear();
  return hanging;
}

}  // namespace moldau::client
