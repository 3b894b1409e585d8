#include "api/audit/details.h"

#include <algorithm>

#include "config/keys.h"
#include "config/resolution.h"
#include "config/secrets.h"
#include "io/logger.h"
#include "metadata/cluster_image.h"
#include "security/authorizer/acl.h"

namespace moldau::api {
namespace {

// The value of an unknown key may be a password too.
bool is_public_config(const json::Value& entry) {
  const std::string_view name = json::as_string(json::find(&entry, "name")).value_or(""),
                         value = json::as_string(json::find(&entry, "value")).value_or("");
  constexpr std::string_view kLogLevels[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};
  if (config::has_url_login(value)) return false;
  if (const config::Key* key = config::find_broker_key(name)) return key->type != config::Type::kPassword;
  for (const auto keys : {config::topic_keys(), config::group_keys(), config::client_metrics_keys()})
    if (const config::Key* key = config::find(keys, name)) return key->type != config::Type::kPassword;
  return config::contains(kLogLevels, value) && config::contains(io::LogLevels::components(), name);
}

// Empty if the number stands for itself.
std::string_view word_for_code(const ChangeRule& rule, std::string_view field, int64_t code) {
  const auto one_of = [code](std::initializer_list<std::string_view> words) {
    return code >= 0 && code < std::ssize(words) ? words.begin()[code] : "";
  };
  if (field == "configOperation") return one_of({"set", "delete", "append", "subtract"});
  if (field == "electionType") return one_of({"preferred", "unclean"});
  if (field == "mechanism") return one_of({"", "SCRAM-SHA-256", "SCRAM-SHA-512"});
  if (field == "permissionType") return one_of({"", "Any", "Deny", "Allow"});
  if (field.contains("atternType")) return one_of({"", "Any", "Match", "Literal", "Prefixed"});
  const auto up_to = [&]<class Code>(Code last) {
    return code > 1 && code <= std::to_underlying(last) ? authorizer::name_of(static_cast<Code>(code))
                                                        : one_of({"", "Any"});
  };
  if (field == "operation") return up_to(authorizer::AclOperation::kTwoPhaseCommit);
  if (rule.type == "acl" && field.starts_with("resourceType")) return up_to(authorizer::ResourceType::kUser);
  return {};
}

}  // namespace

std::string_view config_resource_type(const json::Value& item) {
  switch (static_cast<ConfigType>(json::as_integer<int8_t>(json::find(&item, "resourceType")).value_or(0))) {
    case ConfigType::kTopic: return "topic";
    case ConfigType::kBroker: return "broker";
    case ConfigType::kBrokerLogger: return "broker-logger";
    case ConfigType::kClientMetrics: return "client-metrics";
    case ConfigType::kGroup: return "group";
    default: return "unknown";
  }
}

ChangeDetails::ChangeDetails(const ChangeRule& rule, const protocol::MessageInfo& info,
                             const json::Value& request)
    : rule_(rule) {
  omit_bytes(*info.root);
  if (rule.type.empty()) omitted_.insert({"resourceType", "resourceName"});
  Budget budget;
  for (const auto& field : request.get_object())
    if (field.value().is_primitive() && !omitted_.contains(field.key()))
      shared_[field.key()] = copy(field.key(), field.value(), budget);
}

// Salts, password hashes and the secrets of tokens.
void ChangeDetails::omit_bytes(const protocol::StructInfo& info) {
  for (const protocol::FieldInfo& field : info.all()) {
    if (field.type == protocol::FieldType::kBytes) omitted_.insert(field.name);
    if (field.structure) omit_bytes(*field.structure);
  }
}

json::Value ChangeDetails::copy(std::string_view field, const json::Value& value, Budget& budget) const {
  if (const auto text = json::as_string(&value)) {
    const std::string_view kept = text->substr(0, std::min(audit::kMaxTextBytes, budget.bytes));
    budget.bytes -= kept.size();
    budget.exceeded |= kept.size() < text->size();
    return json::Value(kept);
  }
  if (value.is_array()) {
    json::Array elements;
    for (const json::Value& element : value.get_array()) {
      if (budget.elements == 0) break;
      --budget.elements;
      elements.push_back(copy(field, element, budget));
    }
    budget.exceeded |= elements.size() < value.get_array().size();
    return elements;
  }
  if (!value.is_object()) {
    const std::string_view word = value.is_int64() ? word_for_code(rule_, field, value.get_int64()) : "";
    return word.empty() ? value : json::Value(word);
  }
  const bool is_secret = field == "configs" && !is_public_config(value);
  json::Object members;
  for (const auto& member : value.get_object())
    if (!omitted_.contains(member.key()) &&
        (member.key() != "topicId" || json::as_string(&member.value()) != Uuid().text()))
      members[member.key()] = is_secret && member.key() == "value" && !member.value().is_null()
                                  ? json::Value("[hidden]")
                                  : copy(member.key(), member.value(), budget);
  return members;
}

std::string ChangeDetails::of(const json::Value& item, std::string_view list,
                              const json::Value& outcome) const {
  Budget budget;
  json::Object details =
      item.is_object() ? json::Object(copy(list, item, budget).get_object()) : json::Object();
  for (const auto& field : shared_) details.emplace(field.key(), field.value());
  if (list == "deletions") details["remove"] = true;
  if (const json::Value* acls = json::find(&outcome, "matchingAcls"))
    details["deleted"] = copy({}, *acls, budget);
  if (budget.exceeded) details["truncated"] = true;
  return details.empty() ? std::string() : json::serialize(details);
}

}  // namespace moldau::api
