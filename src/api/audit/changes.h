// Which requests change the cluster, and the audit events that a request and its response give. Pure.
#pragma once
#include <array>
#include <vector>

#include "protocol/any_message.h"
#include "protocol/api_info.h"
#include "security/audit/event.h"

namespace moldau::api {

inline constexpr size_t kMaxAuditedEntries =
    50'000;  // of a message's arrays: its JSON takes many times its size

// The names are those of the messages' JSON.
struct ChangeRule {
  protocol::ApiKey key;
  std::string_view type;  // of the resource; empty: the item's resourceType says it
  std::array<std::string_view, 2> items =
      {};                         // arrays with one resource in each element; none: the request has one
  std::string_view results = {};  // the response's array for them
};

const ChangeRule* change_rule(protocol::ApiKey key);  // null: such requests are not audited

// One event for each resource, without the actor and the action. `response` is null if there was none.
std::vector<audit::Event> describe_changes(const ChangeRule& rule, int16_t version,
                                           const protocol::AnyMessage& request,
                                           const protocol::AnyMessage* response);

}  // namespace moldau::api
