// Conversions for the fields that the heartbeats and records of all kinds of group have.
#pragma once
#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace moldau::membership {

using TopicNames = std::vector<std::string>;     // sorted, each name once
using Assignment = std::vector<TopicPartition>;  // sorted, each partition once

// As Java's trim().isEmpty(). Null is not blank.
inline bool is_blank(std::optional<std::string_view> text) {
  return text && std::ranges::all_of(*text, [](char c) { return static_cast<unsigned char>(c) <= ' '; });
}

template <class T>
void sort_unique(std::vector<T>& values) {
  std::ranges::sort(values);
  values.erase(std::unique(values.begin(), values.end()), values.end());
}

inline TopicNames topic_names(const std::vector<std::string_view>& names) {
  TopicNames out(names.begin(), names.end());
  sort_unique(out);
  return out;
}

// ---- the lists of topics with partitions that requests, responses and records have

template <class Topic>
std::vector<Topic> by_topic(const Assignment& partitions) {
  std::vector<Topic> out;
  for (const TopicPartition& partition : partitions) {
    if (out.empty() || out.back().topic_id != partition.topic_id)
      out.emplace_back().topic_id = partition.topic_id;
    out.back().partitions.push_back(partition.partition.value);
  }
  return out;
}

template <class Topic>
Assignment flattened(const std::vector<Topic>& topics) {
  Assignment out;
  for (const Topic& topic : topics)
    for (const int32_t partition : topic.partitions) out.push_back({topic.topic_id, PartitionId(partition)});
  sort_unique(out);
  return out;
}

}  // namespace moldau::membership
