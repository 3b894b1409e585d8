#include "share/letters/letter_topic.h"

#include <fmt/format.h>

#include <algorithm>

#include "config/value.h"
#include "metadata/topic_names.h"

namespace moldau::share {

Result<std::optional<LetterDestination>> find_letter_destination(const ClusterImage& image,
                                                                 const config::BrokerValues& values,
                                                                 const ports::DeadLetters& letters) {
  const std::string& name = letters.topic;
  const auto of_broker = [&](std::string_view key) {
    return config::broker_value(*config::find_broker_key(key), values).value_or("");
  };
  if (!is_legal_topic_name(name) || name.starts_with("__"))
    return invalid_config(
        "its name is illegal or begins with __; change the group's errors.deadletterqueue.topic.name");
  if (const std::string prefix = of_broker("errors.deadletterqueue.topic.name.prefix");
      !name.starts_with(prefix))
    return invalid_config(
        fmt::format("its name must begin with \"{}\" (errors.deadletterqueue.topic.name.prefix)", prefix));
  const TopicImage* topic = image.topic(name);
  if (!topic || topic->partitions.empty()) {
    if (of_broker("errors.deadletterqueue.auto.create.topics.enable") == "true") return std::nullopt;
    return fail(ErrorCode::kUnknownTopicOrPartition,
                fmt::format("it does not exist; create it with {}=true", kDeadLetterOptInKey));
  }
  if (!accepts_dead_letters(image, name))
    return invalid_config(
        fmt::format("it does not accept dead letters; set {}=true on it", kDeadLetterOptInKey));

  const PartitionId index(letters.source.partition.partition.value %
                          static_cast<int32_t>(topic->partitions.size()));
  const PartitionRegistration* partition = topic->partition(index);
  if (!partition || !partition->has_leader())
    return fail(ErrorCode::kLeaderNotAvailable, fmt::format("its partition {} has no leader", index.value));

  constexpr int64_t kRequestOverhead = 1024;
  const std::string* own_limit = image.config(ConfigType::kTopic, name, "max.message.bytes");
  const int64_t limit =
      std::min(config::parse_integer(own_limit ? *own_limit : of_broker("message.max.bytes")).value_or(0),
               config::parse_integer(of_broker("socket.request.max.bytes")).value_or(0) - kRequestOverhead);
  return LetterDestination{
      {topic->id, index}, partition->leader, static_cast<size_t>(std::max<int64_t>(limit, 0))};
}

}  // namespace moldau::share
