#include "cli/record_import.h"

#include <fmt/format.h>

#include "cli/times.h"
#include "client/topics.h"
#include "config/value.h"
#include "operations/undelete/deleted_topics.h"

namespace moldau::cli {

Status RecordImport::fit(RecordToSend& record) {
  if (record.partition && record.source_topic && !has_as_many_partitions(*record.source_topic))
    record.partition = record.key ? std::nullopt : std::optional(*record.partition % partitions_);
  const WallMs timestamp = record.timestamp.value_or(-1);
  if (timestamp < 0 || retention_ms() < 0) return {};
  const int64_t age = session_.wall_ms() - timestamp;
  if (age <= retention_ms()) return {};
  return fail(ErrorCode::kInvalidTimestamp,
              fmt::format("the record is {} old, and the retention of topic {} would delete it at once. "
                          "Raise its retention.ms, or add --new-timestamps",
                          duration_text(age), topic_));
}

// The records may be from the topic that an undelete has replaced.
bool RecordImport::has_other_namesake() {
  const DeletedTopics deleted = find_deleted_topics(session_.cluster, topic_).value_or(DeletedTopics());
  if (deleted.topics.empty() || deleted.topics.front().partitions == partitions_) return false;
  session_.warn(
      fmt::format("keys choose the partitions, because a deleted topic {} had {}, and this one has {}",
                  topic_, count_phrase(deleted.topics.front().partitions, "partition"), partitions_));
  return true;
}

bool RecordImport::has_as_many_partitions(const std::string& source) {
  const auto [known, is_new] = sources_.try_emplace(source, true);
  if (!is_new) return known->second;
  if (source == topic_) return known->second = !has_other_namesake();
  const auto found = named_topics(session_.cluster, std::span(&source, 1));
  known->second = found && !found->empty() && std::ssize(found->front().partitions) == partitions_;
  if (!known->second)
    session_.warn(
        fmt::format("keys choose the partitions, because this cluster has no topic {} with {}, as {} has",
                    source, count_phrase(partitions_, "partition"), topic_));
  return known->second;
}

int64_t RecordImport::retention_ms() {
  if (retention_ms_) return *retention_ms_;
  const ConfigResource topic{ConfigKind::kTopic, topic_};
  const auto configs = describe_configs(
      session_.cluster, std::span(&topic, 1),
      {.keys = std::vector<std::string_view>{"retention.ms", "cleanup.policy", "message.timestamp.type"}});
  std::map<std::string, std::string> values;
  if (configs && !configs->front().error)
    for (const ConfigEntry& entry : configs->front().entries) values[entry.name] = entry.value.value_or("");
  else
    session_.warn(
        fmt::format("cannot read the retention of topic {}, which may delete old records at once", topic_));
  const bool applies =
      values["cleanup.policy"].contains("delete") && values["message.timestamp.type"] != "LogAppendTime";
  return retention_ms_.emplace(applies ? config::parse_integer(values["retention.ms"]).value_or(-1) : -1);
}

}  // namespace moldau::cli
