#include "console/api/topic_mirror.h"

#include "console/api/broker_requests.h"
#include "mirror/description.h"

namespace moldau::console {
namespace {

std::optional<int64_t> find_mirror_lag(const Call& call, const TopicImage& topic, std::string_view mirror) {
  std::map<BrokerId, protocol::DescribeMirrorRequest> requests;
  topic.partitions.for_each(
      [&](PartitionId, const PartitionRegistration& partition) { requests[partition.leader].name = mirror; });
  std::set<int32_t> counted;
  int64_t lag = 0;
  for (const auto& [leader, reply] : BrokerRequests(call.cluster).send(std::move(requests))) {
    const auto described = std::ranges::find(reply->topics, topic.id, &mirror::DescribedTopic::topic_id);
    if (described == reply->topics.end()) continue;
    for (const mirror::DescribedPartition& partition : described->partitions)
      if (partition.is_connected && partition.lag >= 0 && counted.insert(partition.partition_index).second)
        lag += std::min(partition.lag, INT64_MAX - lag);
  }
  return counted.size() == topic.partitions.size() ? std::optional(lag) : std::nullopt;
}

}  // namespace

std::optional<json::Object> find_topic_mirror(const Call& call, const std::string& topic, bool with_lag) {
  const auto mark = mirror::TopicMark::read(call.image, topic);
  if (!mark || mark->state == mirror::State::kStopped) return std::nullopt;
  const TopicImage& known = *call.image.topic(topic);
  std::string_view state = state_name(mark->state);
  known.partitions.for_each([&](PartitionId index, const PartitionRegistration&) {
    if (!mark->is_ending() && !mark->failure(index).empty()) state = mirror::kFailed;
  });
  return json::Object{
      {"name", mark->mirror},
      {"state", state},
      {"lag", json::or_null(with_lag ? find_mirror_lag(call, known, mark->mirror) : std::nullopt)}};
}

}  // namespace moldau::console
