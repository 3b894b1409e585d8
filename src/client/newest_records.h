// A sample of a topic's newest records, which shows how its producers write.
#pragma once
#include <functional>

#include "client/reader.h"
#include "client/topics.h"

namespace moldau::client {

// Visits a few records of a few partitions: those that the user can read now, in one attempt.
void sample_newest_records(Cluster& cluster, const TopicInfo& topic,
                           const std::function<void(int32_t partition, const RecordView&)>& visit);

}  // namespace moldau::client
