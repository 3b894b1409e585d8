#include "cli/mirror/mirror_views.h"

#include <algorithm>

namespace moldau::cli {
namespace {

using mirror::DescribedPartition;
using mirror::DescribedTopic;

class MirrorSummary {
 public:
  void add(const DescribedTopic& topic, const DescribedPartition& partition) {
    ++partitions_;
    states_.emplace(mirror::partition_state(topic, partition));
    if (has_stopped(topic)) return;
    is_lag_known_ = is_lag_known_.value_or(true) && partition.is_connected && partition.lag >= 0;
    lag_ += std::clamp<int64_t>(partition.lag, 0, INT64_MAX - lag_);
    gain_ += static_cast<double>(partition.gain_per_second);
    contact_age_ms_ = std::max(contact_age_ms_, partition.contact_age_ms);
  }

  static Table table(std::string name, std::vector<std::string> columns) {
    columns.insert(columns.end(), {"partitions", "states", "lag", "seconds_left", "contact_age_ms"});
    return {std::move(name), std::move(columns), {}};
  }

  std::vector<Cell> row(std::vector<Cell> cells) const {
    const bool is_known = is_lag_known_ == true, will_catch_up = is_known && (lag_ == 0 || gain_ > 0);
    const double seconds = std::min(static_cast<double>(lag_) / std::max(gain_, 1.0), 1e15);
    cells.insert(
        cells.end(),
        {Cell(partitions_), Cell(std::vector(states_.begin(), states_.end())), is_known ? Cell(lag_) : Cell(),
         will_catch_up ? Cell(static_cast<int64_t>(seconds)) : Cell(), known_count(contact_age_ms_)});
    return cells;
  }

 private:
  int64_t partitions_ = 0, lag_ = 0, contact_age_ms_ = -1;
  double gain_ = 0;
  std::optional<bool> is_lag_known_;
  std::set<std::string> states_;
};

std::string_view mirror_note(const DescribedTopic& topic, const DescribedPartition& partition) {
  if (!partition.failure.empty()) return partition.failure;
  if (!partition.problem.empty()) return partition.problem;
  if (partition.leader_epoch < 0 && !has_stopped(topic)) return "no leader has reported";
  return partition.is_unchecked ? "unchecked: the last copied batch could not be compared with the source"
                                : "";
}

}  // namespace

Status list_mirrors(Session& session) {
  TRY_ASSIGN(const auto mirrors, all_mirrors(session.cluster));
  Table table = MirrorSummary::table("mirrors", {"name", "source_cluster_id", "problems", "topics"});
  for (const auto& [name, status] : mirrors) {
    MirrorSummary summary;
    int64_t problems = std::ssize(status.problems);
    status.for_each_partition([&](const DescribedTopic& topic, const DescribedPartition& partition) {
      summary.add(topic, partition);
      problems += has_stopped(topic) || (partition.failure.empty() && partition.problem.empty()) ? 0 : 1;
    });
    table.rows.push_back(summary.row(
        {name, status.settings.get(mirror::kSourceClusterId), problems, std::ssize(status.topics)}));
  }
  print(session.out, session.format, table);
  return {};
}

void print_mirror(Session& session, const MirrorStatus& status, bool all_partitions) {
  Table settings{"settings", {"setting", "value"}, {}}, topics = MirrorSummary::table("topics", {"topic"}),
                                                        problems{"problems", {"problem"}, {}};
  Table partitions{"partitions",
                   {"topic", "partition", "state", "high_watermark", "lag", "skipped", "stop_offset", "note"},
                   {}};
  for (const auto& [key, value] : status.settings.values)
    if (!key.starts_with(mirror::kStoppedPrefix)) settings.rows.push_back({key, value});
  for (const std::string& problem : status.problems) problems.rows.push_back({problem});
  constexpr int64_t kMostNotedPartitions = 20;
  int64_t noted = 0;
  for (const auto& [name, topic] : status.topics) {
    MirrorSummary summary;
    for (const DescribedPartition& p : topic.partitions) {
      summary.add(topic, p);
      const std::string_view note = mirror_note(topic, p);
      if (all_partitions || session.format == Format::kJson ||
          ((!note.empty() || p.skipped > 0) && ++noted <= kMostNotedPartitions))
        partitions.rows.push_back({name, p.partition_index, mirror::partition_state(topic, p),
                                   known_count(p.high_watermark), known_count(p.is_connected ? p.lag : -1),
                                   p.skipped, known_count(p.stop_offset), note});
    }
    topics.rows.push_back(summary.row({name}));
  }
  Description description{
      {{"name", status.name},
       {"local_groups", std::vector(status.local_groups.begin(), status.local_groups.end())}},
      {std::move(settings), std::move(topics), std::move(partitions), std::move(problems)}};
  if (session.format == Format::kTable)
    std::erase_if(description.tables, [](const Table& table) { return table.rows.empty(); });
  print(session.out, session.format, description);
  if (noted > kMostNotedPartitions)
    session.warn(std::to_string(noted - kMostNotedPartitions) +
                 " more partitions have notes; name a topic to see all of its partitions");
}

}  // namespace moldau::cli
