#include "api/admin/reassignments.h"

#include "api/repeats.h"
#include "api/services.h"
#include "protocol/messages/list_partition_reassignments.h"

namespace moldau::api {

using protocol::ListPartitionReassignmentsRequest;
using protocol::ListPartitionReassignmentsResponse;

namespace {

void add_moving(ListPartitionReassignmentsResponse& response, const TopicImage& topic, PartitionId index,
                const PartitionRegistration* partition) {
  if (!partition || !partition->is_reassigning()) return;
  if (response.topics.empty() || response.topics.back().name != topic.name)
    response.topics.emplace_back().name = topic.name;
  auto& moving = response.topics.back().partitions.emplace_back();
  moving.partition_index = index.value;
  moving.replicas = partition->replicas.to_vector();
  moving.adding_replicas = partition->adding_replicas.to_vector();
  moving.removing_replicas = partition->removing_replicas.to_vector();
}

}  // namespace

void handle_list_partition_reassignments(Services& services, Call call) {
  auto request = call.decode<ListPartitionReassignmentsRequest>();
  if (!request) return;
  ListPartitionReassignmentsResponse response;
  response.error_message = std::nullopt;
  const ClusterImage& image = services.image(call.lane());
  if (request->topics) {
    drop_excess_repeats<std::pair<int32_t, std::string_view>>([&](const auto& drop) {
      for (auto& topic : *request->topics)
        std::erase_if(topic.partition_indexes, [&](int32_t index) { return drop({index, topic.name}); });
    });
    for (const auto& wish : *request->topics) {
      const TopicImage* topic = image.topic(wish.name);
      if (!topic) continue;
      for (int32_t index : wish.partition_indexes)
        add_moving(response, *topic, PartitionId(index), topic->partition(PartitionId(index)));
    }
  } else {
    image.topics().for_each([&](const Uuid&, const TopicImage& topic) {
      topic.partitions.for_each(
          [&](PartitionId index, const PartitionRegistration& p) { add_moving(response, topic, index, &p); });
    });
  }
  call.reply(response);
}

}  // namespace moldau::api
