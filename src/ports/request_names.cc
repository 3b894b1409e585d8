#include "ports/request_names.h"

#include <algorithm>

#include "protocol/field_access.h"

namespace moldau::ports {
namespace {

using protocol::as;
using protocol::FieldInfo;
using protocol::FieldType;
using protocol::MessageInfo;
using protocol::StructInfo;

enum class Named : uint8_t { kNothing, kTopic, kGroup };

// `parent` is the field that holds the field's struct.
Named named_by(const FieldInfo& field, std::string_view parent) {
  const auto is_one_of = [](std::string_view name, std::initializer_list<std::string_view> names) {
    return std::ranges::find(names, name) != names.end();
  };
  if (field.structure) return Named::kNothing;
  if (is_one_of(field.name, {"groupId", "groupIds", "groups", "groupsNames", "coordinatorKeys"}) ||
      (parent.empty() && is_one_of(field.name, {"key"})))  // of FindCoordinator
    return Named::kGroup;
  if (is_one_of(field.name, {"topic", "topicId", "topicName", "topicNames"}) ||
      (is_one_of(parent, {"topics", "topicData"}) && is_one_of(field.name, {"name"})))
    return Named::kTopic;
  return Named::kNothing;
}

bool can_name(const StructInfo& info, std::string_view parent, Named what) {
  return std::ranges::any_of(info.all(), [&](const FieldInfo& field) {
    return field.structure ? can_name(*field.structure, field.name, what) : named_by(field, parent) == what;
  });
}

void add_strings(const FieldInfo& field, const void* at, std::vector<std::string_view>& into) {
  if (field.is(FieldInfo::kArray)) {
    if (const auto* names = protocol::scalar_array<std::string_view>(field, at))
      into.insert(into.end(), names->begin(), names->end());
  } else if (field.is(FieldInfo::kOptional)) {
    into.push_back(as<std::optional<std::string_view>>(at).value_or(""));
  } else {
    into.push_back(as<std::string_view>(at));
  }
}

void add_names(const StructInfo& info, const void* value, std::string_view parent, RequestNames& into) {
  for (const FieldInfo& field : info.all()) {
    const void* at = member(value, field);
    if (field.structure && field.is(FieldInfo::kArray)) {
      const protocol::StructArray parts = struct_array(field, at);
      for (size_t i = 0; i < parts.count; ++i)
        add_names(*field.structure, parts.first + (i * field.structure->size), field.name, into);
    }
    const Named named = named_by(field, parent);
    if (named == Named::kNothing) continue;
    if (field.type == FieldType::kUuid) into.topic_ids.push_back(as<Uuid>(at));
    if (field.type == FieldType::kString)
      add_strings(field, at, named == Named::kTopic ? into.topics : into.groups);
  }
}

}  // namespace

RequestNames names_in(const MessageInfo& info, const void* request) {
  RequestNames names;
  add_names(*info.root, request, "", names);
  return names;
}

bool can_name_topics(const MessageInfo& request) {
  return can_name(*request.root, "", Named::kTopic);
}

bool can_name_groups(const MessageInfo& request) {
  return can_name(*request.root, "", Named::kGroup);
}

}  // namespace moldau::ports
