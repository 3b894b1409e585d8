// What a broker tells about the partitions that it copies: to commands, to the controller, in health and in metrics.
#pragma once
#include <span>

#include "base/arena.h"
#include "base/metrics/prometheus_text.h"
#include "mirror/progress.h"
#include "protocol/messages/describe_mirror.h"
#include "protocol/messages/report_mirror.h"

namespace moldau::mirror {

using DescribedTopic = protocol::DescribeMirrorResponse::Topic;
using DescribedPartition = protocol::DescribeMirrorResponse::Partition;

// The results of these two point into their arguments.
std::vector<DescribedTopic> describe_topics(const ClusterImage& image, std::string_view mirror,
                                            std::span<const ProgressMap> lanes, Instant now, Arena& arena);
protocol::ReportMirrorRequest unreported_progress(const ClusterImage& image,
                                                  std::span<const ProgressMap> lanes);

std::string_view partition_state(const DescribedTopic& topic, const DescribedPartition& partition);
inline constexpr Duration kLongestSilence = std::chrono::minutes(1);
// About the partitions that have failed, or have had no contact for longer.
std::optional<std::string> health_problem(std::span<const DescribedTopic> topics);
void write_metrics(const protocol::DescribeMirrorResponse& described, metrics::PrometheusText& out);

}  // namespace moldau::mirror
