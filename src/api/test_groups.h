// For tests: a groups port that notes what it is asked; the test answers.
#pragma once
#include <map>
#include <vector>

#include "api/test_asked.h"
#include "base/java_text.h"
#include "ports/groups.h"

namespace moldau::api::testing {

class TestGroups final : public ports::GroupsPort {
 public:
  PartitionId partition_for(const io::Lane&, const TopicImage& offsets_topic,
                            std::string_view group) const override {
    return PartitionId(coordinator_partition(group, static_cast<int32_t>(offsets_topic.partitions.size())));
  }

  void execute(ports::GroupCommand command) override {
    const protocol::MessageInfo* type = &command.request.message.info();
    lists_[type].first.push_back(std::move(command));
  }

  // The requests of one API, in order.
  template <protocol::Message Request>
  std::vector<Asked<Request>>& asked() {
    auto& [commands, typed] = lists_[&Request::kInfo];
    if (!typed) typed = std::make_shared<std::vector<Asked<Request>>>();
    auto& list = *static_cast<std::vector<Asked<Request>>*>(typed.get());
    for (ports::GroupCommand& command : std::exchange(commands, {}))
      list.push_back({std::move(command.context), ports::from_any<Request>(std::move(command.request)),
                      [answer = std::move(command.answer)](auto response) mutable {
                        if (!response) return answer(std::unexpected(response.error()));
                        answer(ports::to_any(std::move(*response)));
                      }});
    return list;
  }

 private:
  std::map<const protocol::MessageInfo*, std::pair<std::vector<ports::GroupCommand>, std::shared_ptr<void>>>
      lists_;
};

}  // namespace moldau::api::testing
