// GroupTopics: the administrator of the group's topics. It turns on group.version, creates the first topic, and later adds
// partitions and the second topic. It keeps GroupContext::topics up to date.
// Owner: one lane of a client node.
#pragma once
#include <deque>

#include "sim/groups/group_context.h"

namespace moldau::sim {

class GroupTopics {
 public:
  GroupTopics(GroupContext& group, std::map<std::string, std::string> configs);

  // Calls `created` once the first topic exists.
  void start(std::function<void()> created);
  bool is_done() const { return changes_.empty(); }

 private:
  struct Change {
    int32_t topic;
    int32_t partitions;
  };

  void request_change();
  void look_at_topic();

  GroupContext& group_;
  const std::map<std::string, std::string> configs_;
  RoutingClient client_;
  std::deque<Change> changes_;
  std::function<void()> created_;
};

}  // namespace moldau::sim
