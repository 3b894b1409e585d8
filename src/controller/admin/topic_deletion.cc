#include "controller/admin/topic_deletion.h"

#include <fmt/format.h>

#include <map>
#include <set>

#include "config/value.h"
#include "controller/configs/replica_goals.h"
#include "controller/configs/topic_configs.h"
#include "controller/partition/lost_end_records.h"
#include "controller/tiering/tiered_configs.h"
#include "metadata/backup/topic_restore.h"
#include "metadata/deleted_topics.h"
#include "metadata/schemas_topic.h"
#include "metadata/topic_names.h"
#include "protocol/metadata/remove_topic_record.h"

namespace moldau {
namespace {

using protocol::DeleteTopicsRequest;
using protocol::DeleteTopicsResponse;

class Deletion {
 public:
  Deletion(const ControllerView& view, const DeleteTopicsRequest& request, const TopicAccess& access,
           WallMs now_ms)
      : view_(view), request_(request), access_(access), now_ms_(now_ms) {}

  Result<Plan<DeleteTopicsResponse>> plan() {
    sort_out();
    for (const Uuid& id : ids_) take_id(id);
    for (std::string_view name : names_) take_name(name);
    if (chosen_.size() > kMaxRecordsPerPlan) return too_many_records();
    for (const auto& [id, name] : chosen_) {
      const TopicImage& topic = *view_.image.topic(id);
      Status allowed = check_deletable(view_.image, topic);
      if (allowed) allowed = access_.charge(topic.partitions.size());
      if (!allowed) {
        answer(name, id, allowed.error().code, std::move(allowed.error().message));
        continue;
      }
      add_topic_deletion(view_, topic, now_ms_, plan_.records);
      answer(name, id);
    }
    return std::move(plan_);
  }

 private:
  // Which names and ids are asked for, each once; what is contradictory or repeated is answered here.
  void sort_out() {
    std::set<std::string_view> repeated_names;
    std::set<Uuid> repeated_ids;
    const auto name = [&](std::string_view n) {
      if (!names_.insert(n).second) repeated_names.insert(n);
    };
    for (std::string_view n : request_.topic_names) name(n);
    for (const DeleteTopicsRequest::DeleteTopicState& topic : request_.topics) {
      const bool has_id = !topic.topic_id.is_zero();
      if (topic.name && has_id)
        answer(topic.name, topic.topic_id, ErrorCode::kInvalidRequest,
               "You may not specify both topic name and topic id.");
      else if (topic.name)
        name(*topic.name);
      else if (!has_id)
        answer(std::nullopt, {}, ErrorCode::kInvalidRequest, "Neither topic name nor id were specified.");
      else if (!ids_.insert(topic.topic_id).second)
        repeated_ids.insert(topic.topic_id);
    }
    for (std::string_view n : repeated_names) {
      names_.erase(n);
      answer(n, {}, ErrorCode::kInvalidRequest, "Duplicate topic name.");
    }
    for (const Uuid& id : repeated_ids) {
      ids_.erase(id);
      answer(std::nullopt, id, ErrorCode::kInvalidRequest, "Duplicate topic id.");
    }
  }

  void take_id(const Uuid& id) {
    const TopicImage* topic = view_.image.topic(id);
    if (!topic)
      return answer(std::nullopt, id, ErrorCode::kUnknownTopicId, "This server does not host this topic ID.");
    if (TopicAccess::allows(access_.remove, topic->name)) {
      chosen_[id] = topic->name;
      return;
    }
    const bool may_know = TopicAccess::allows(access_.describe, topic->name);
    answer(may_know ? std::optional<std::string_view>(topic->name) : std::nullopt, id,
           ErrorCode::kTopicAuthorizationFailed, "Topic authorization failed.");
  }

  void take_name(std::string_view name) {
    const TopicImage* topic = view_.image.topic(name);
    if (!TopicAccess::allows(access_.describe, name))
      return answer(name, {}, ErrorCode::kTopicAuthorizationFailed, "Topic authorization failed.");
    if (!topic)
      return answer(name, {}, ErrorCode::kUnknownTopicOrPartition,
                    "This server does not host this topic-partition.");
    if (!TopicAccess::allows(access_.remove, name))
      return answer(name, {}, ErrorCode::kTopicAuthorizationFailed, "Topic authorization failed.");
    if (chosen_.erase(topic->id)) {
      return answer(name, topic->id, ErrorCode::kInvalidRequest,
                    "The provided topic name maps to an ID that was already supplied.");
    }
    chosen_[topic->id] = topic->name;
  }

  void answer(std::optional<std::string_view> name, const Uuid& id, ErrorCode error = ErrorCode::kNone,
              std::string message = {}) {
    auto& result = plan_.response.responses.emplace_back();
    result.name = std::nullopt;
    if (name) result.name = plan_.arena.keep(std::string(*name));
    result.topic_id = id;
    result.error_code = static_cast<int16_t>(error);
    if (error != ErrorCode::kNone) result.error_message = plan_.arena.keep(std::move(message));
  }

  const ControllerView& view_;
  const DeleteTopicsRequest& request_;
  const TopicAccess& access_;
  const WallMs now_ms_;
  std::set<std::string_view> names_;
  std::set<Uuid> ids_;
  std::map<Uuid, std::string_view> chosen_;
  Plan<DeleteTopicsResponse> plan_;
};

}  // namespace

Result<Plan<DeleteTopicsResponse>> plan_delete_topics(const ControllerView& view,
                                                      const DeleteTopicsRequest& request, int16_t version,
                                                      const TopicAccess& access, WallMs now_ms) {
  if (!view.options.delete_topic_enable) {
    if (version < 3) return fail(ErrorCode::kInvalidRequest, "Topic deletion is disabled.");
    return fail(ErrorCode::kTopicDeletionDisabled, "Topic deletion is disabled.");
  }
  return Deletion(view, request, access, now_ms).plan();
}

Status check_deletable(const ClusterImage& image, const TopicImage& topic) {
  if (topic.name == kRemoteLogMetadataTopic && any_tiered_topic(image))
    return fail(ErrorCode::kPolicyViolation,
                "This topic locates the remote records of all tiered topics. Delete those topics first, and "
                "wait until their objects are gone.");
  if (is_owned_by_registry(image, topic.name))
    return fail(ErrorCode::kPolicyViolation, std::string(kOwnedByRegistry));
  const std::string* protection = image.config(ConfigType::kTopic, topic.name, kDeleteProtectionKey);
  if (protection && config::parse_boolean(*protection) == true)
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("Topic {} has {}=true. Remove that key before you delete the topic.", topic.name,
                            kDeleteProtectionKey));
  return {};
}

void add_topic_deletion(const ControllerView& view, const TopicImage& topic, WallMs now_ms,
                        RecordBuffer& records) {
  const ClusterImage& image = view.image;
  const auto retention = config::broker_value(*config::find_broker_key(kDeletedTopicRetentionKey),
                                              broker_values(image, view.options));
  const int64_t retention_ms = config::parse_integer(retention.value_or("")).value_or(0);
  // The deletion of a topic that is being restored from tiered storage only cancels that.
  if (retention_ms > 0 && all_nodes_keep_deleted_topics(image) && !is_restoring(image, topic.name))
    add_deletion_note(records, image, topic, now_ms, wall_after(now_ms, retention_ms));
  else
    remove_deletion_note(records, image, topic.id);
  records.add(protocol::RemoveTopicRecord{.topic_id = topic.id}, 0);
  end_replica_goal(records, image, topic.id);
  remove_lost_ends(image, topic, records);
}

}  // namespace moldau
