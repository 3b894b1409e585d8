#include "controller/admin/partition_creation.h"

#include <map>

#include "controller/topic_assignment.h"
#include "controller/under_replicated.h"
#include "metadata/schemas_topic.h"
#include "metadata/topic_names.h"
#include "mirror/topic_mark.h"

namespace moldau {
namespace {

using protocol::CreatePartitionsRequest;
using protocol::CreatePartitionsResponse;

void answer(Plan<CreatePartitionsResponse>& plan, std::string_view name, const Status& created) {
  auto& result = plan.response.results.emplace_back();
  result.name = name;
  if (created) return;
  result.error_code = static_cast<int16_t>(created.error().code);
  result.error_message = plan.arena.keep(created.error().message);
}

Result<int32_t> count_of_new(const TopicImage& topic,
                             const CreatePartitionsRequest::CreatePartitionsTopic& wish) {
  const auto now = static_cast<int32_t>(topic.partitions.size());
  if (wish.count == now)
    return fail(ErrorCode::kInvalidPartitions, "Topic already has " + std::to_string(now) + " partition(s).");
  if (wish.count < now)
    return fail(ErrorCode::kInvalidPartitions, "The topic " + topic.name + " currently has " +
                                                   std::to_string(now) + " partition(s); " +
                                                   std::to_string(wish.count) + " would not be an increase.");
  return wish.count - now;
}

Status create(const ControllerView& view, const CreatePartitionsRequest::CreatePartitionsTopic& wish,
              const TopicAccess& access, RandomStream& random, RecordBuffer& records, int64_t& replicas) {
  if (!TopicAccess::allows(access.alter, wish.name))
    return fail(ErrorCode::kTopicAuthorizationFailed, "Topic authorization failed.");
  const TopicImage* topic = view.image.topic(wish.name);
  if (!topic)
    return fail(ErrorCode::kUnknownTopicOrPartition, "This server does not host this topic-partition.");
  TRY_ASSIGN(const int32_t count, count_of_new(*topic, wish));
  if (is_internal_topic(topic->name))
    return fail(ErrorCode::kInvalidPartitions,
                "Cannot add partitions to " + topic->name +
                    ": its keys would map to other partitions, and coordinators would lose their state. To "
                    "spread its load, reassign its partitions.");
  if (topic->name == kRemoteLogMetadataTopic)
    return fail(ErrorCode::kInvalidPartitions,
                "Cannot add partitions to " + topic->name +
                    ": brokers would no longer find the records of their remote segments.");
  if (is_owned_by_registry(view.image, topic->name))
    return fail(ErrorCode::kInvalidPartitions, std::string(kOwnedByRegistry));
  // Before anything is placed: a count is a small number in a request, and a lot of work here.
  if (records.size() + static_cast<size_t>(count) > kMaxRecordsPerPlan) return too_many_records();
  if (const PartitionRegistration* first = topic->partition(PartitionId(0)))
    replicas += count * static_cast<int64_t>(first->replicas.size());
  TRY(check_replica_total(view, replicas));
  TRY(access.charge(static_cast<size_t>(count)));
  TRY_ASSIGN(const std::vector<PartitionRegistration> partitions,
             assign_more_partitions(view, *topic, wish, count, random));
  const int16_t version = view.image.metadata_version().partition_record;
  auto index = static_cast<int32_t>(topic->partitions.size());
  const auto mark = mirror::TopicMark::read(view.image, topic->name);
  for (PartitionRegistration partition : partitions) {
    if (mark && !mark->is_ending()) partition.leader_epoch = mark->base_epoch;
    records.add(partition.to_record(topic->id, PartitionId(index++)), version);
  }
  return {};
}

// A restore creates a large topic in steps.
bool may_grow(const mirror::TopicMark& mark) {
  return mark.state == mirror::State::kStopped ||
         (!mark.is_ending() && mark.mirror.starts_with(mirror::kRestorePrefix));
}

}  // namespace

Result<Plan<CreatePartitionsResponse>> plan_create_partitions(const ControllerView& view,
                                                              const CreatePartitionsRequest& request,
                                                              const TopicAccess& access,
                                                              RandomStream& random) {
  Plan<CreatePartitionsResponse> plan;
  int64_t replicas = 0;
  std::map<std::string_view, int> times;
  for (const auto& topic : request.topics) ++times[topic.name];
  for (const auto& topic : request.topics) {
    int& seen = times[topic.name];
    if (seen > 1) {
      answer(plan, topic.name, fail(ErrorCode::kInvalidRequest, "Duplicate topic name."));
      seen = 0;
    }
    if (seen == 0) continue;
    if (const auto mark = mirror::TopicMark::read(view.image, topic.name);
        mark && !may_grow(*mark) && TopicAccess::allows(access.alter, topic.name)) {
      answer(plan, topic.name, std::unexpected(mirror::read_only_error(topic.name, *mark)));
      continue;
    }
    const Status created = create(view, topic, access, random, plan.records, replicas);
    if (!created && created.error().code == ErrorCode::kPolicyViolation)
      return std::unexpected(created.error());
    answer(plan, topic.name, created);
  }
  if (request.validate_only) plan.records.clear();
  return plan;
}

}  // namespace moldau
