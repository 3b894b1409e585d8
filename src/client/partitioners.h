// Client libraries hash keys differently, and a topic does not say how its keys are placed. Its newest records show it.
#pragma once
#include <string_view>

#include "client/topics.h"

namespace moldau::client {

struct Partitioner {
  std::string_view name;
  int32_t (*partition_of)(std::string_view key, int32_t partitions);
};
extern const Partitioner kJavaPartitioner;

// Java's, unless only another one fits the records that the user can read now.
const Partitioner& find_partitioner(Cluster& cluster, const TopicInfo& topic);

}  // namespace moldau::client
