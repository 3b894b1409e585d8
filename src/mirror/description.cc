#include "mirror/description.h"

#include <fmt/format.h>

#include <algorithm>

namespace moldau::mirror {
namespace {

void add_progress(DescribedPartition& out, const Progress& progress, const TopicMark& mark, Instant now) {
  out.leader_epoch = progress.leader_epoch.value;
  out.high_watermark = progress.high_watermark.value;
  out.lag = progress.lag.value_or(-1);
  out.contact_age_ms = to_ms(progress.silence(now));
  out.is_connected = progress.generation == mark.generation && progress.is_connected(now);
  out.is_unchecked = progress.is_unchecked;
  out.gain_per_second = progress.gain_per_second;
  out.skipped = progress.skipped;
  out.problem = progress.problem;
}

struct MirrorCounts {
  std::map<std::string_view, int64_t> partitions{{kFailed, 0}};  // by state
  int64_t silence_ms = 0;
  double skipped = 0;
};

std::optional<double> lag_of_led(const DescribedTopic& topic) {
  std::optional<double> lag;
  for (const DescribedPartition& partition : topic.partitions) {
    if (partition.leader_epoch < 0) continue;
    if (!partition.is_connected || partition.lag < 0) return std::nullopt;
    lag = lag.value_or(0) + static_cast<double>(partition.lag);
  }
  return lag;
}

}  // namespace

std::vector<DescribedTopic> describe_topics(const ClusterImage& image, std::string_view mirror,
                                            std::span<const ProgressMap> lanes, Instant now, Arena& arena) {
  std::vector<DescribedTopic> topics;
  for_each_topic(image, mirror, [&](const TopicImage& topic, const TopicMark& mark) {
    topics.push_back({topic.name,
                      topic.id,
                      arena.keep(mark.mirror),
                      state_name(mark.state),
                      mark.source_id,
                      static_cast<int32_t>(topic.partitions.size()),
                      {}});
    topic.partitions.for_each([&](PartitionId index, const PartitionRegistration& partition) {
      DescribedPartition out{.partition_index = index.value, .failure = mark.failure(index)};
      if (const auto seal = mark.seal(index)) {
        out.stop_offset = seal->stop.value;
        out.aborted = seal->aborted();
      }
      for (const ProgressMap& lane : lanes)
        if (const auto found = lane.find({topic.id, index});
            found != lane.end() && found->second.leader_epoch == partition.leader_epoch)
          add_progress(out, found->second, mark, now);
      if (!out.failure.empty() || out.stop_offset >= 0 || out.leader_epoch >= 0)
        topics.back().partitions.push_back(out);
    });
  });
  return topics;
}

protocol::ReportMirrorRequest unreported_progress(const ClusterImage& image,
                                                  std::span<const ProgressMap> lanes) {
  protocol::ReportMirrorRequest request;
  for (const ProgressMap& lane : lanes) {
    for (const auto& [id, progress] : lane) {
      if (progress.failure.empty() && !progress.seal && !progress.synced && !progress.disproves_divergence)
        continue;
      const TopicImage* topic = image.topic(id.topic_id);
      const auto mark = topic ? TopicMark::read(image, topic->name) : std::nullopt;
      if (!mark) continue;
      const bool has_news = progress.synced || progress.disproves_divergence ||
                            (progress.failure == kLostStop && mark->failure(id.partition) != kLostStop) ||
                            (progress.seal && progress.seal != mark->seal(id.partition)) ||
                            (!progress.failure.empty() && mark->failure(id.partition).empty());
      if (!has_news) continue;
      const Synced synced = progress.synced.value_or(Synced{-1});
      const Seal seal = progress.seal.value_or(Seal{Offset(-1), Offset(-1), kNoLeaderEpoch});
      request.partitions.push_back({id.topic_id, id.partition.value, progress.leader_epoch.value,
                                    progress.generation, progress.failure, synced.at_ms,
                                    synced.delete_retention_ms, seal.stop.value, seal.last.value,
                                    seal.epoch.value, progress.disproves_divergence, synced.end.value});
    }
  }
  return request;
}

std::string_view partition_state(const DescribedTopic& topic, const DescribedPartition& partition) {
  const bool is_ending =
      topic.state == state_name(State::kStopping) || topic.state == state_name(State::kStopped);
  return partition.failure.empty() || is_ending ? topic.state : kFailed;
}

std::optional<std::string> health_problem(std::span<const DescribedTopic> topics) {
  int64_t count = 0;
  std::string example;
  for (const DescribedTopic& topic : topics) {
    for (const DescribedPartition& partition : topic.partitions) {
      const std::string_view state = partition_state(topic, partition);
      const bool is_silent =
          state == state_name(State::kMirroring) && partition.contact_age_ms > to_ms(kLongestSilence);
      if (partition.leader_epoch < 0 || (state != kFailed && !is_silent)) continue;
      if (count++ == 0)
        example = fmt::format("{}-{}: {}", topic.name, partition.partition_index,
                              is_silent ? partition.problem : partition.failure);
    }
  }
  if (count == 0) return std::nullopt;
  return fmt::format("does not copy {} of its partitions, such as {}", count, example);
}

void write_metrics(const protocol::DescribeMirrorResponse& described, metrics::PrometheusText& out) {
  std::map<std::string_view, MirrorCounts> mirrors;
  out.family(
      "moldau_mirror_lag_records", "gauge",
      "Offsets that the source has beyond the partitions that this broker leads. Absent while unknown.");
  for (const DescribedTopic& topic : described.topics) {
    if (const auto lag = lag_of_led(topic))
      out.sample().label("mirror", topic.mirror).label("topic", topic.name).value(*lag);
    for (const DescribedPartition& partition : topic.partitions) {
      if (partition.leader_epoch < 0) continue;
      MirrorCounts& counts = mirrors[topic.mirror];
      const std::string_view state = partition_state(topic, partition);
      ++counts.partitions[state];
      counts.skipped += static_cast<double>(partition.skipped);
      if (state == state_name(State::kMirroring))
        counts.silence_ms = std::max(counts.silence_ms, partition.contact_age_ms);
    }
  }
  out.family("moldau_mirror_partitions", "gauge", "Mirrored partitions that this broker leads.");
  for (const auto& [name, counts] : mirrors)
    for (const auto& [state, count] : counts.partitions)
      out.sample().label("mirror", name).label("state", state).value(count);
  out.family("moldau_mirror_contact_age_seconds", "gauge",
             "Longest time for which a partition has not heard from the source.");
  for (const auto& [name, counts] : mirrors)
    out.sample().label("mirror", name).value(counts.silence_ms / 1000);
  out.family("moldau_mirror_skipped_records", "gauge",
             "Offsets that the source deleted before their present leader could copy them.");
  for (const auto& [name, counts] : mirrors) out.sample().label("mirror", name).value(counts.skipped);
  out.family("moldau_mirror_problems", "gauge",
             "Topics, groups and connections that failed in the last poll of the source.");
  for (const auto& mirror : described.mirrors)
    out.sample().label("mirror", mirror.name).value(uint64_t{mirror.problems.size()});
}

}  // namespace moldau::mirror
