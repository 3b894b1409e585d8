#include "api/audit/changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "api/audit/details.h"
#include "protocol/codec.h"
#include "protocol/field_access.h"
#include "protocol/json.h"
#include "protocol/messages/add_raft_voter.h"
#include "protocol/messages/alter_client_quotas.h"
#include "protocol/messages/alter_configs.h"
#include "protocol/messages/alter_deleted_topic.h"
#include "protocol/messages/alter_mirror.h"
#include "protocol/messages/alter_partition_reassignments.h"
#include "protocol/messages/alter_replica_log_dirs.h"
#include "protocol/messages/alter_share_group_offsets.h"
#include "protocol/messages/alter_user_scram_credentials.h"
#include "protocol/messages/create_acls.h"
#include "protocol/messages/create_delegation_token.h"
#include "protocol/messages/create_partitions.h"
#include "protocol/messages/create_topics.h"
#include "protocol/messages/delete_acls.h"
#include "protocol/messages/delete_groups.h"
#include "protocol/messages/delete_records.h"
#include "protocol/messages/delete_share_group_offsets.h"
#include "protocol/messages/delete_topics.h"
#include "protocol/messages/describe_cluster.h"
#include "protocol/messages/elect_leaders.h"
#include "protocol/messages/expire_delegation_token.h"
#include "protocol/messages/incremental_alter_configs.h"
#include "protocol/messages/leave_group.h"
#include "protocol/messages/offset_commit.h"
#include "protocol/messages/offset_delete.h"
#include "protocol/messages/remove_raft_voter.h"
#include "protocol/messages/renew_delegation_token.h"
#include "protocol/messages/unregister_broker.h"
#include "protocol/messages/unregister_controller.h"
#include "protocol/messages/update_features.h"
#include "protocol/messages/write_txn_markers.h"

namespace moldau::api {
namespace {

constexpr auto change_rules() {
  return std::to_array<ChangeRule>({
      {protocol::OffsetCommitRequest::kApiKey, "group"},
      {protocol::LeaveGroupRequest::kApiKey, "group"},
      {protocol::CreateTopicsRequest::kApiKey, "topic", {"topics"}, "topics"},
      {protocol::DeleteTopicsRequest::kApiKey, "topic", {"topics", "topicNames"}, "responses"},
      {protocol::DeleteRecordsRequest::kApiKey, "topic", {"topics"}, "topics"},
      {protocol::WriteTxnMarkersRequest::kApiKey, "producer", {"markers"}, "markers"},
      {protocol::CreateAclsRequest::kApiKey, "acl", {"creations"}, "results"},
      {protocol::DeleteAclsRequest::kApiKey, "acl", {"filters"}, "filterResults"},
      {protocol::AlterConfigsRequest::kApiKey, "", {"resources"}, "responses"},
      {protocol::AlterReplicaLogDirsRequest::kApiKey, "log-dirs"},
      {protocol::CreatePartitionsRequest::kApiKey, "topic", {"topics"}, "results"},
      {protocol::CreateDelegationTokenRequest::kApiKey, "token"},
      {protocol::RenewDelegationTokenRequest::kApiKey, "token"},
      {protocol::ExpireDelegationTokenRequest::kApiKey, "token"},
      {protocol::DeleteGroupsRequest::kApiKey, "group", {"groupsNames"}, "results"},
      {protocol::ElectLeadersRequest::kApiKey, "topic", {"topicPartitions"}, "replicaElectionResults"},
      {protocol::IncrementalAlterConfigsRequest::kApiKey, "", {"resources"}, "responses"},
      {protocol::AlterPartitionReassignmentsRequest::kApiKey, "topic", {"topics"}, "responses"},
      {protocol::OffsetDeleteRequest::kApiKey, "group"},
      {protocol::AlterClientQuotasRequest::kApiKey, "quota", {"entries"}, "entries"},
      {protocol::AlterUserScramCredentialsRequest::kApiKey, "user", {"deletions", "upsertions"}, "results"},
      {protocol::UpdateFeaturesRequest::kApiKey, "feature", {"featureUpdates"}, "results"},
      {protocol::DescribeClusterRequest::kApiKey, "storage"},  // it carries the requests of `moldau storage`
      {protocol::UnregisterBrokerRequest::kApiKey, "broker"},
      {protocol::AddRaftVoterRequest::kApiKey, "controller"},
      {protocol::RemoveRaftVoterRequest::kApiKey, "controller"},
      {protocol::AlterShareGroupOffsetsRequest::kApiKey, "group"},
      {protocol::DeleteShareGroupOffsetsRequest::kApiKey, "group"},
      {protocol::UnregisterControllerRequest::kApiKey, "controller"},
      {protocol::AlterMirrorRequest::kApiKey, "mirror"},
      {protocol::AlterDeletedTopicRequest::kApiKey, "topic"},
  });
}

constexpr auto kChangeRules = change_rules();
static_assert(std::ranges::is_sorted(kChangeRules, {}, &ChangeRule::key));

size_t count_audited_entries(const protocol::StructInfo& info, const void* structure) {
  size_t count = 1;
  for (const protocol::FieldInfo& field : info.all()) {
    if (!field.is(protocol::FieldInfo::kArray)) continue;
    const void* at = protocol::member(structure, field);
    if (field.structure) {
      const protocol::StructArray array = protocol::struct_array(field, at);
      for (size_t i = 0; i < array.count; ++i)
        count += count_audited_entries(*field.structure, array.first + (i * field.structure->size));
    } else if (field.type == protocol::FieldType::kString) {
      if (const auto* names = protocol::scalar_array<std::string_view>(field, at)) count += names->size();
    }
  }
  return count;
}

bool only_validates(const protocol::AnyMessage& request) {
  return std::ranges::any_of(request.info().root->all(), [&](const protocol::FieldInfo& field) {
    return std::string_view(field.name) == "validateOnly" &&
           *static_cast<const bool*>(protocol::member(request.get(), field));
  });
}

bool fits_as_json(const protocol::AnyMessage& message) {
  return count_audited_entries(*message.info().root, message.get()) <= kMaxAuditedEntries;
}

std::string quota_entity_name(const json::Value& entity) {
  std::set<std::string> parts;
  for (const json::Value& part : json::elements(&entity))
    parts.insert(fmt::format("{}={}", json::as_string(json::find(&part, "entityType")).value_or(""),
                             json::as_string(json::find(&part, "entityName")).value_or("<default>")));
  return fmt::format("{}", fmt::join(parts, ","));
}

std::string item_name(const json::Value& item) {
  if (const auto text = json::as_string(&item)) return std::string(*text);
  if (item.is_number()) return json::serialize(item);
  if (const json::Value* entity = json::find(&item, "entity")) return quota_entity_name(*entity);
  for (const char* field :
       {"name", "topic", "topicName", "topicId", "groupId", "user", "feature", "principal", "principalFilter",
        "resourceName", "producerId", "brokerId", "voterId", "controllerId", "tokenId", "storage"})
    if (const json::Value* name = json::find(&item, field); name && !name->is_null()) return item_name(*name);
  return {};
}

std::string resource_of_item(const ChangeRule& rule, const json::Value& item) {
  const std::string name = item_name(item);
  return fmt::format("{}{}{}", rule.type.empty() ? config_resource_type(item) : rule.type,
                     name.empty() ? "" : ":", name);
}

ErrorCode error_in(const json::Value& part) {
  return static_cast<ErrorCode>(json::as_integer<int16_t>(json::find(&part, "errorCode")).value_or(0));
}

// An error covers all below it. A success counts only where nothing below it has a code. True: it has found a code.
bool collect_results(const json::Value& part, std::set<std::string_view>& results) {
  if (!part.is_object()) return false;
  if (error_in(part) != ErrorCode::kNone) {
    results.insert(error_name(error_in(part)));
    return true;
  }
  bool found = false;
  for (const auto& field : part.get_object())
    for (const json::Value& inner : json::elements(&field.value())) found |= collect_results(inner, results);
  if (found || !json::find(&part, "errorCode")) return found;
  results.insert(audit::kOk);
  return true;
}

// Finds the parts of a response that belong to an item of the request. A request may name a resource several times.
class ItemOutcomes {
 public:
  using Parts = std::span<const json::Value* const>;

  ItemOutcomes(const ChangeRule& rule, const json::Value& response) : rule_(rule), response_(&response) {
    for (const json::Value& part : json::elements(json::find(&response, rule.results))) {
      parts_.push_back(&part);
      by_resource_[resource_of_item(rule, part)].push_back(&part);
      if (const json::Value* id = json::find(&part, "topicId")) by_id_[item_name(*id)].push_back(&part);
    }
  }

  Parts whole() const { return {&response_, 1}; }
  Parts of(const json::Value& item, size_t index) const {
    if (parts_.empty() || error_in(*response_) != ErrorCode::kNone) return whole();
    if (rule_.type == "acl") return index < parts_.size() ? Parts(parts_).subspan(index, 1) : Parts();
    const json::Value* name = json::find(&item, "name");
    const bool has_only_id = name && name->is_null();
    const auto& known = has_only_id ? by_id_ : by_resource_;
    const auto found = known.find(has_only_id ? item_name(item) : resource_of_item(rule_, item));
    return found == known.end() ? Parts() : found->second;
  }

 private:
  const ChangeRule& rule_;
  const json::Value* response_;
  std::vector<const json::Value*> parts_;
  std::map<std::string, std::vector<const json::Value*>> by_resource_, by_id_;
};

std::string result_of_outcome(ItemOutcomes::Parts parts) {
  std::set<std::string_view> results;
  for (const json::Value* part : parts) collect_results(*part, results);
  return results.empty() ? "UNKNOWN" : fmt::format("{}", fmt::join(results, ","));
}

json::Value json_without_arrays(protocol::StructInfo info, const void* structure, int16_t version) {
  std::vector<protocol::FieldInfo> fields;
  for (const protocol::FieldInfo& field : info.untagged())
    if (!field.is(protocol::FieldInfo::kArray)) fields.push_back(field);
  info.fields = fields.data(), info.field_count = static_cast<uint16_t>(fields.size()), info.tagged_count = 0;
  return protocol::to_json_value({.root = &info}, structure, version);
}

// Padding must not hide what has succeeded.
std::vector<audit::Event> describe_large_change(const ChangeRule& rule, int16_t version,
                                                const protocol::AnyMessage& request,
                                                const protocol::AnyMessage* response) {
  std::vector<audit::Event> events;
  const auto add = [&](const protocol::StructInfo& info, const void* named, bool succeeded) {
    events.push_back({.resource = resource_of_item(rule, json_without_arrays(info, named, version)),
                      .result = succeeded ? "OK,UNKNOWN" : "UNKNOWN",
                      .details = R"({"truncated":true})"});
  };
  add(*request.info().root, request.get(), false);
  if (!response) return events;
  for (const protocol::FieldInfo& field : response->info().root->all()) {
    if (field.name != rule.results) continue;
    const protocol::StructArray parts =
        protocol::struct_array(field, protocol::member(response->get(), field));
    for (size_t i = 0; i < parts.count && events.size() < kMaxAuditedEntries; ++i)
      if (const void* part = parts.first + (i * field.structure->size);
          protocol::has_error(*field.structure, part, ErrorCode::kNone))
        add(*field.structure, part, true);
  }
  return events;
}

}  // namespace

const ChangeRule* change_rule(protocol::ApiKey key) {
  const auto* found = std::ranges::lower_bound(kChangeRules, key, {}, &ChangeRule::key);
  return found != kChangeRules.end() && found->key == key ? found : nullptr;
}

std::vector<audit::Event> describe_changes(const ChangeRule& rule, int16_t version,
                                           const protocol::AnyMessage& request,
                                           const protocol::AnyMessage* response) {
  if (only_validates(request)) return {};
  if (!fits_as_json(request) || (response && !fits_as_json(*response)))
    return describe_large_change(rule, version, request, response);
  const json::Value asked = protocol::to_json_value(request.info(), request.get(), version);
  const json::Value answered =
      response ? protocol::to_json_value(response->info(), response->get(), version) : json::Value();
  const ChangeDetails details(rule, request.info(), asked);
  std::vector<audit::Event> events;
  std::map<const json::Value* const*, std::string> results;  // many items may share one large outcome
  const auto add = [&](const json::Value& item, std::string_view list, ItemOutcomes::Parts parts) {
    std::string& result = results[parts.data()];
    if (result.empty()) result = result_of_outcome(parts);
    const json::Value& outcome = parts.empty() ? answered : *parts.front();
    const bool is_named_later =
        json::as_string(json::find(&outcome, "name")) || json::find(&outcome, "tokenId");
    events.push_back({.resource = resource_of_item(rule, is_named_later ? outcome : item),
                      .result = result,
                      .details = details.of(item, list, outcome)});
  };
  const ItemOutcomes outcomes(rule, answered);
  for (const std::string_view list : rule.items)
    for (const json::Value& item : json::elements(json::find(&asked, list)))
      add(item, list, outcomes.of(item, events.size()));
  const json::Value* first_list = json::find(&asked, rule.items[0]);
  if (rule.items[0].empty() || (first_list && first_list->is_null())) add(asked, {}, outcomes.whole());
  return events;
}

}  // namespace moldau::api
