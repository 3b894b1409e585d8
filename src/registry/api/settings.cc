#include <fmt/format.h>

#include <algorithm>

#include "base/ascii.h"
#include "formats/compatibility.h"
#include "registry/api/handlers.h"

namespace moldau::registry {
namespace {

constexpr std::string_view kModes[] = {"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"};
constexpr std::string_view kLevelMember = "compatibilityLevel";

json::Value member_in_force(const Store& store, KeyType type, std::string_view subject,
                            std::string_view name) {
  for (const std::string_view owner : {subject, std::string_view()}) {
    const json::Value setting = store.setting(type, owner);
    if (const json::Value* member = json::find(&setting, name); member && !member->is_null()) return *member;
  }
  return nullptr;
}

std::optional<std::string> one_of(std::span<const std::string_view> names, const json::Value* given) {
  std::string name = upper_case(std::string(json::as_string(given).value_or("")));
  return std::ranges::count(names, name) > 0 ? std::optional(std::move(name)) : std::nullopt;
}

json::Object stored_config(const ApiCall& call) {
  return own_config(call.store.setting(KeyType::kConfig, call.subject));
}

json::Object described_config(const ApiCall& call) {
  json::Object config = stored_config(call);
  if (call.subject.empty() || call.flag("defaultToGlobal"))
    config[kLevelMember] = level_in_force(call.store, call.subject);
  return config;
}

bool has_own(const ApiCall& call, KeyType type) {
  return call.subject.empty() || !call.store.setting(type, call.subject).is_null();
}

void put_setting(ApiCall& call, KeyType type, json::Object value) {
  if (!call.subject.empty()) value["subject"] = call.subject;
  call.records.push_back({RecordKey{type, call.subject}.text(), json::serialize(value)});
}

Refusable<void> change_config_member(std::string_view name, const json::Value& value, json::Object& config) {
  if (name == "compatibility" || name == kLevelMember) {
    const auto level = one_of(kCompatibilityLevels, &value);
    if (!level)
      return refuse(Code::kInvalidLevel,
                    "Invalid compatibility level. Valid values are none, backward, forward, full, "
                    "backward_transitive, forward_transitive, and full_transitive");
    config[kLevelMember] = *level;
  } else if (name == "normalize" && value.is_bool()) {
    config[name] = value;
  } else if (value != false && value != "") {  // some clients send every member, with its default
    return refuse(
        Code::kUnprocessable,
        fmt::format("This registry does not support this value of {}. It has the settings compatibility and "
                    "normalize.",
                    name));
  }
  return {};
}

}  // namespace

json::Object own_config(const json::Value& stored) {
  json::Object config;
  if (stored.is_object())
    for (const auto& member : stored.get_object())
      if (!member.value().is_null() && member.key() != "subject")
        config.emplace(member.key(), member.value());
  return config;
}

// The strictest level accepts no change that the old registry would have refused.
std::string level_in_force(const Store& store, std::string_view subject) {
  const json::Value level = member_in_force(store, KeyType::kConfig, subject, kLevelMember);
  return one_of(kCompatibilityLevels, &level)
      .value_or(store.lacks_default_level() ? "FULL_TRANSITIVE" : "BACKWARD");
}

bool normalizes(const Store& store, std::string_view subject) {
  return member_in_force(store, KeyType::kConfig, subject, "normalize") == true;
}

std::string mode_in_force(const Store& store, std::string_view subject) {
  if (member_in_force(store, KeyType::kMode, "", "mode") == "READONLY_OVERRIDE") return "READONLY_OVERRIDE";
  const json::Value mode = member_in_force(store, KeyType::kMode, subject, "mode");
  return one_of(kModes, &mode).value_or(mode.is_null() ? "READWRITE" : "READONLY");
}

Refusable<void> require_writable(const ApiCall& call) {
  if (!mode_in_force(call.store, call.subject).starts_with("READONLY")) return {};
  return refuse(Code::kNotPermitted, call.subject.empty()
                                         ? "The registry is in read-only mode"
                                         : fmt::format("Subject {} is in read-only mode", call.subject));
}

Handled get_config(ApiCall& call) {
  if (!has_own(call, KeyType::kConfig) && !call.flag("defaultToGlobal"))
    return refuse(
        Code::kNoSubjectConfig,
        fmt::format("Subject '{}' does not have subject-level compatibility configured", call.subject));
  if (!has_own(call, KeyType::kConfig)) call.subject.clear();
  return described_config(call);
}

Handled put_config(ApiCall& call) {
  TRY(call.require(authorizer::AclOperation::kAlterConfigs));
  TRY(require_writable(call));
  json::Object config = stored_config(call);
  json::Object changed;
  for (const auto& member : call.body.get_object())
    if (!member.value().is_null()) TRY(change_config_member(member.key(), member.value(), changed));
  if (changed.empty()) TRY(change_config_member(kLevelMember, nullptr, changed));
  json::Object response;
  for (const auto& member : changed) {
    config[member.key()] = member.value();
    response[member.key() == kLevelMember ? "compatibility" : member.key()] = member.value();
  }
  put_setting(call, KeyType::kConfig, std::move(config));
  return response;
}

Handled delete_config(ApiCall& call) {
  TRY(call.require(authorizer::AclOperation::kAlterConfigs));
  TRY(require_writable(call));
  if (!has_own(call, KeyType::kConfig)) return no_such_subject(call.subject);
  call.add(call.store.tombstones({KeyType::kConfig, call.subject}));
  return described_config(call);
}

Handled get_mode(ApiCall& call) {
  if (!has_own(call, KeyType::kMode) && !call.flag("defaultToGlobal"))
    return refuse(Code::kNoSubjectMode,
                  fmt::format("Subject '{}' does not have subject-level mode configured", call.subject));
  return json::Object{{"mode", mode_in_force(call.store, call.subject)}};
}

Handled put_mode(ApiCall& call) {
  TRY(call.require_administrator());
  const auto mode = one_of(kModes, json::find(&call.body, "mode"));
  if (!mode)
    return refuse(Code::kInvalidMode,
                  "Invalid mode. Valid values are READWRITE, READONLY, READONLY_OVERRIDE, and IMPORT.");
  if (*mode == "IMPORT" && !call.flag("force") && mode_in_force(call.store, call.subject) != "IMPORT") {
    const Versions existing = call.subject.empty() ? call.store.versions_with_prefix("", Deleted::kLeftOut)
                                                   : call.store.versions_of(call.subject, Deleted::kLeftOut);
    if (!existing.empty()) return refuse(Code::kNotPermitted, "Cannot import since found existing subjects");
  }
  json::Object value{{"mode", *mode}};
  put_setting(call, KeyType::kMode, value);
  return value;
}

Handled delete_mode(ApiCall& call) {
  TRY(call.require_administrator());
  if (!has_own(call, KeyType::kMode)) return no_such_subject(call.subject);
  call.add(call.store.tombstones({KeyType::kMode, call.subject}));
  return json::Object{{"mode", mode_in_force(call.store, call.subject)}};
}

Handled resume_registry(ApiCall& call) {
  TRY(call.require_administrator());
  const auto next = json::as_integer<int32_t>(json::find(&call.body, "nextId"));
  if (!next || *next <= call.store.highest_id())
    return refuse(Code::kUnprocessable,
                  fmt::format("The next id must be above {}, which is the highest id in _schemas.",
                              call.store.highest_id()));
  call.highest_id = *next - 1;
  return json::Object{{"nextId", *next}};
}

}  // namespace moldau::registry
