#include "coordinator/group/lag/lag_text.h"

#include <absl/container/flat_hash_set.h>

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>

#include "base/escape.h"
#include "base/metrics/prometheus_text.h"
#include "coordinator/group/lag/partition_lag.h"
#include "coordinator/group/share/share_group.h"

namespace moldau {
namespace {

using metrics::PrometheusText;
using Figure = std::optional<int64_t>;  // nullopt: unknown

// The longest metric name, the label names, a partition index and a value.
constexpr size_t kMaxFixedBytesPerSeries = 105;

struct GroupRow {
  const GroupSample* group;
  std::string label;
  bool with_sums = false;
  bool with_partitions = false;
  std::string_view label_name() const { return group->share ? "group" : "consumergroup"; }
};

// Prometheus rejects a whole scrape for invalid UTF-8, so such ids are escaped. If that makes two labels equal, the group that
// really has this id keeps it.
std::vector<GroupRow> rows_by_label(const std::vector<GroupSample>& groups, bool of_share_groups) {
  std::vector<GroupRow> rows;
  rows.reserve(groups.size());
  for (const GroupSample& group : groups)
    if ((group.share != nullptr) == of_share_groups) rows.push_back({&group, escape_controls(group.id)});
  std::ranges::sort(rows, {}, [](const GroupRow& row) {
    return std::tuple(std::string_view(row.label), row.label != row.group->id,
                      std::string_view(row.group->id));
  });
  const auto repeated = std::ranges::unique(rows, {}, &GroupRow::label);
  rows.erase(repeated.begin(), repeated.end());
  return rows;
}

// Decides which rows fit. Returns the number of series that do not.
int64_t fit_rows(std::vector<GroupRow>& rows, size_t max_bytes) {
  struct Size {
    size_t series = 0, bytes = 0;
  };
  size_t omitted = 0, free_for_sums = max_bytes, free_for_partitions = max_bytes;
  const auto take = [&omitted](size_t& free_bytes, const Size& size) {
    const bool fits = size.bytes <= free_bytes;
    if (fits)
      free_bytes -= size.bytes;
    else
      omitted += size.series;
    return fits;
  };
  for (GroupRow& row : rows) {
    const auto escapes = std::ranges::count_if(row.label, [](char c) { return c == '"' || c == '\\'; });
    const size_t line = kMaxFixedBytesPerSeries + row.label.size() + static_cast<size_t>(escapes);
    const size_t counts = row.group->share ? 3 : 1;
    Size sums{counts, counts * line}, partitions;
    for (const GroupSample::Topic& topic : row.group->topics) {
      const size_t of_topic = row.group->share ? 2 : 3;
      sums.series += of_topic;
      sums.bytes += of_topic * (line + topic.name.size());
      partitions.series += 2 * topic.offsets.size();
      partitions.bytes += 2 * topic.offsets.size() * (line + topic.name.size());
    }
    row.with_sums = take(free_for_sums, sums);
    row.with_partitions = take(free_for_partitions, partitions);
  }
  return static_cast<int64_t>(omitted);
}

enum class Shown : uint8_t { kAll, kPositions };

bool is_left_out(Shown shown, const GroupSample::Committed& at) {
  return shown == Shown::kPositions && !at.has_position;
}

template <class FigureOf>
int64_t write_sums(PrometheusText& out, const std::vector<GroupRow>& rows, const std::string& name,
                   const std::string& help, Shown shown, FigureOf figure_of) {
  int64_t unknown = 0;
  out.family(name + "_sum", "gauge", help + ", summed over the partitions of a topic");
  for (const GroupRow& row : rows) {
    if (!row.with_sums) continue;
    for (const GroupSample::Topic& topic : row.group->topics) {
      if (std::ranges::all_of(topic.offsets, std::bind_front(is_left_out, shown))) continue;
      int64_t sum = 0;
      const bool known = std::ranges::all_of(topic.offsets, [&](const GroupSample::Committed& committed) {
        const Figure figure = is_left_out(shown, committed) ? 0 : figure_of(topic, committed);
        return figure && !__builtin_add_overflow(sum, *figure, &sum);  // a client may commit any number
      });
      if (known)
        out.sample().label(row.label_name(), row.label).label("topic", topic.name).value(sum);
      else
        ++unknown;
    }
  }
  return unknown;
}

// Writes the family `name` by partition and `name`_sum by topic. Returns the number of series whose value is unknown.
template <class FigureOf>
int64_t write_figures(PrometheusText& out, const std::vector<GroupRow>& rows, const std::string& name,
                      const std::string& help, Shown shown, FigureOf figure_of) {
  int64_t unknown = 0;
  out.family(name, "gauge", help);
  for (const GroupRow& row : rows) {
    if (!row.with_partitions) continue;
    for (const GroupSample::Topic& topic : row.group->topics) {
      for (const GroupSample::Committed& committed : topic.offsets) {
        if (is_left_out(shown, committed)) continue;
        if (const Figure figure = figure_of(topic, committed))
          out.sample()
              .label(row.label_name(), row.label)
              .label("partition", int64_t{committed.partition.value})
              .label("topic", topic.name)
              .value(*figure);
        else
          ++unknown;
      }
    }
  }
  return unknown + write_sums(out, rows, name, help, shown, figure_of);
}

Figure oldest_unread_ms(const GroupSample::Topic& topic, const HighWatermarks& ends,
                        const AgesByPosition& ages) {
  int64_t oldest = 0;
  for (const GroupSample::Committed& committed : topic.offsets) {
    const TopicPartition id{topic.id, committed.partition};
    if (const auto end = ends.find(id); end != ends.end() && committed.offset == end->second) continue;
    const auto age = ages.find({id, committed.offset});
    if (age == ages.end()) return std::nullopt;
    oldest = std::max(oldest, age->second);
  }
  return oldest;
}

// Returns the number of series whose value is unknown.
int64_t write_ages(PrometheusText& out, const std::vector<GroupRow>& rows, const HighWatermarks& ends,
                   const AgesByPosition& ages) {
  int64_t unknown = 0;
  out.family("moldau_consumergroup_oldest_unread_age_seconds", "gauge",
             "Age of the oldest record of a topic that a consumer group has yet to read");
  for (const GroupRow& row : rows) {
    if (!row.with_sums) continue;
    for (const GroupSample::Topic& topic : row.group->topics) {
      if (const Figure ms = oldest_unread_ms(topic, ends, ages))
        out.sample()
            .label(row.label_name(), row.label)
            .label("topic", topic.name)
            .value(static_cast<double>(*ms) / 1000);
      else
        ++unknown;
    }
  }
  return unknown;
}

// Only the series that are not 0.
void write_odd_positions(PrometheusText& out, const std::vector<GroupRow>& rows, const HighWatermarks& ends) {
  out.family("moldau_consumergroup_odd_positions", "gauge",
             "Partitions in which a consumer group has no offset, or one outside the log");
  for (const GroupRow& row : rows) {
    if (!row.with_sums) continue;
    for (const GroupSample::Topic& topic : row.group->topics) {
      std::map<std::string_view, int64_t> counts;
      for (const GroupSample::Committed& at : topic.offsets) {
        const auto end = ends.find(TopicPartition{topic.id, at.partition});
        if (!at.has_position)
          ++counts["none"];
        else if (at.missed > 0)
          ++counts["before_start"];
        else if (end != ends.end() && at.offset > end->second)
          ++counts["beyond_end"];
      }
      for (const auto& [position, count] : counts)
        out.sample()
            .label(row.label_name(), row.label)
            .label("position", position)
            .label("topic", topic.name)
            .value(count);
    }
  }
}

void add_partitions_without_offset(GroupSample::Topic& topic, const TopicImage& known) {
  std::vector<GroupSample::Committed> all;
  auto next = topic.offsets.begin();
  for (PartitionId index(0); known.partition(index); ++index.value) {
    while (next != topic.offsets.end() && next->partition < index) ++next;
    const bool is_committed = next != topic.offsets.end() && next->partition == index;
    all.push_back(is_committed ? *next : GroupSample::Committed{index, Offset(0), 0, false});
  }
  topic.offsets = std::move(all);
}

void write_share_groups(PrometheusText& out, std::vector<GroupRow> rows, const HighWatermarks& ends,
                        size_t max_bytes) {
  if (rows.empty()) return;
  const int64_t too_large = fit_rows(rows, max_bytes);
  const auto write_count = [&](std::string_view name, std::string_view help, auto count_of) {
    out.family(name, "gauge", help);
    for (const GroupRow& row : rows)
      if (row.with_sums) out.sample().label(row.label_name(), row.label).value(int64_t{count_of(*row.group)});
  };
  write_count("moldau_share_members", "Members of a share group",
              [](const auto& group) { return group.members; });
  write_count("moldau_share_initializing_partitions", "Partitions that wait for their share coordinator",
              [](const auto& group) { return std::ssize(group.share->initializing); });
  write_count("moldau_share_deleting_topics", "Topics whose share state is being deleted",
              [](const auto& group) { return std::ssize(group.share->deleting); });
  int64_t unknown =
      write_figures(out, rows, "moldau_share_start_offset", "First unfinished offset of a share group",
                    Shown::kPositions, [](const auto& /*topic*/, const GroupSample::Committed& start) {
                      return start.offset.value < 0 ? Figure() : start.offset.value;
                    });
  unknown += write_figures(
      out, rows, "moldau_share_lag", "Unfinished offsets below the high watermark", Shown::kAll,
      [&](const auto& topic, const auto& start) { return partition_lag(topic, start, ends, {}); });
  out.family("moldau_share_omitted_lag_series", "gauge", "Share group series that this scrape leaves out");
  out.sample().label("reason", "size_limit").value(too_large);
  out.sample().label("reason", "unknown_value").value(unknown);
}

// The first fetch chooses the start offset, by default at the end. Until then, such a partition has no position.
std::optional<GroupSample::Committed> share_position(const ClusterImage& image, const std::string& group,
                                                     PartitionId partition,
                                                     const ShareStateCalls::Summary& summary) {
  if (summary.error != ErrorCode::kNone || summary.start_offset.value >= 0)
    return GroupSample::Committed{partition, summary.start_offset, summary.delivery_complete_count};
  const std::string* reset = image.config(ConfigType::kGroup, group, "share.auto.offset.reset");
  if (!reset || *reset == "latest") return std::nullopt;
  return GroupSample::Committed{partition, Offset(0), *reset == "earliest" ? 0 : -1, false};
}

}  // namespace

std::vector<ShareStateCalls::Target> share_partitions(const std::vector<GroupSample>& groups) {
  std::vector<ShareStateCalls::Target> out;
  for (const GroupSample& group : groups)
    if (group.share)
      for (const TopicPartition& id : group.share->initialized) out.push_back({group.id, id});
  return out;
}

void add_share_offsets(std::vector<GroupSample>& groups,
                       const std::vector<ShareStateCalls::Summary>& summaries, const ClusterImage& image) {
  auto next = summaries.begin();
  for (GroupSample& group : groups) {
    if (!group.share || summaries.empty()) continue;
    for (const TopicPartition& id : group.share->initialized) {
      const ShareStateCalls::Summary& summary = *next++;
      const TopicImage* topic = image.topic(id.topic_id);
      const auto position = share_position(image, group.id, id.partition, summary);
      if (!topic || !position) continue;
      if (group.topics.empty() || group.topics.back().id != topic->id)
        group.topics.push_back({topic->name, topic->id, {}});
      group.topics.back().offsets.push_back(*position);
    }
  }
}

QueriesByLeader resolve_partitions(std::vector<GroupSample>& groups, const ClusterImage& image) {
  absl::flat_hash_set<TopicPartition> existing;
  QueriesByLeader queries;
  const auto add = [&](const TopicImage& topic, PartitionId partition) {
    const TopicPartition id{topic.id, partition};
    if (existing.contains(id)) return true;
    const PartitionRegistration* state = topic.partition(partition);
    if (!state) return false;
    existing.insert(id);
    if (state->has_leader())
      queries[state->leader].push_back({.partition = id, .current_leader_epoch = state->leader_epoch});
    return true;
  };
  for (GroupSample& group : groups) {
    for (GroupSample::Topic& topic : group.topics) {
      const TopicImage* known = topic.id.is_zero() ? image.topic(topic.name) : image.topic(topic.id);
      if (known) topic.id = known->id;
      if (known && topic.is_read_whole) add_partitions_without_offset(topic, *known);
      std::erase_if(topic.offsets, [&](const GroupSample::Committed& committed) {
        return !known || !add(*known, committed.partition);
      });
    }
    std::erase_if(group.topics, [](const GroupSample::Topic& topic) { return topic.offsets.empty(); });
  }
  for (auto& [leader, of_leader] : queries) std::ranges::sort(of_leader, {}, &ports::OffsetQuery::partition);
  return queries;
}

std::string group_states_text(const std::vector<GroupSample>& groups) {
  std::map<std::pair<std::string_view, std::string_view>, int64_t> counts;
  for (const char* state : {"Empty", "PreparingRebalance", "CompletingRebalance", "Stable"})
    counts[{"classic", state}] = 0;
  for (const char* state : {"Empty", "Assigning", "Reconciling", "Stable"}) counts[{"consumer", state}] = 0;
  for (const GroupSample& group : groups)
    if (!group.share && !group.streams) ++counts[{group.type, group.state}];
  PrometheusText out(1 << 10);
  out.family("moldau_consumer_groups", "gauge", "Consumer groups that this broker coordinates");
  for (const auto& [labels, count] : counts)
    out.sample().label("protocol", labels.first).label("state", labels.second).value(count);
  return out.take();
}

std::string lag_text(const std::vector<GroupSample>& groups, const HighWatermarks& high_watermarks,
                     const AgesByPosition& ages, size_t max_bytes) {
  std::vector<GroupRow> rows = rows_by_label(groups, false);
  const int64_t too_large = fit_rows(rows, max_bytes);
  PrometheusText out(4 << 10);
  out.family("kafka_consumergroup_members", "gauge", "Members of a consumer group");
  for (const GroupRow& row : rows)
    if (row.with_sums) out.sample().label(row.label_name(), row.label).value(row.group->members);
  int64_t unknown = write_figures(
      out, rows, "kafka_consumergroup_current_offset", "Committed offset of a consumer group",
      Shown::kPositions, [](const GroupSample::Topic& /*topic*/, const GroupSample::Committed& committed) {
        return Figure(committed.offset.value - committed.missed);
      });
  unknown += write_figures(
      out, rows, "kafka_consumergroup_lag", "Offsets that a consumer group has yet to read", Shown::kAll,
      [&](const auto& topic, const auto& at) { return partition_lag(topic, at, high_watermarks, ages); });
  unknown += write_ages(out, rows, high_watermarks, ages);
  write_odd_positions(out, rows, high_watermarks);
  out.family("moldau_consumergroup_omitted_series", "gauge",
             "Consumer group series that this scrape leaves out");
  out.sample().label("reason", "size_limit").value(too_large);
  out.sample().label("reason", "unknown_value").value(unknown);
  write_share_groups(out, rows_by_label(groups, true), high_watermarks, max_bytes);
  return out.take();
}

}  // namespace moldau
