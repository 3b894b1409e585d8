// The topics and groups that a request of any API names. They are found by the names of its fields.
#pragma once
#include <string_view>
#include <vector>

#include "protocol/message.h"

namespace moldau::ports {

struct RequestNames {  // these point into the request
  std::vector<std::string_view> topics, groups;
  std::vector<Uuid> topic_ids;
};

RequestNames names_in(const protocol::MessageInfo& info, const void* request);
bool can_name_topics(const protocol::MessageInfo& request);
bool can_name_groups(const protocol::MessageInfo& request);

}  // namespace moldau::ports
