#include "replication/logs/lost_records.h"

#include <fmt/format.h>

namespace moldau {

void LostRecords::check(const TopicPartition& id, const HostedLog& log, std::optional<Offset> log_end) {
  const Offset had =
      checkpoints_.find(log.place.root, CheckpointKind::kHighWatermark, {log.topic, id.partition})
          .value_or(Offset(0));
  if (log_end.value_or(Offset(0)) >= had) return;
  all_.insert(id);
  unreported_[id] = {log.place.root, log.topic, had};
  logger_.warn("log",
               fmt::format("{} had committed records up to offset {}, and its log {}: only another replica "
                           "can restore them",
                           directories_.root(log.place.root).path_of(log.place.name), had.value,
                           log_end ? fmt::format("ends at {}", log_end->value) : "is missing"));
}

}  // namespace moldau
