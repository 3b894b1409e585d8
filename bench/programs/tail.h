// Consumers at the end of the partitions that an open loop produces to: the produce-to-consume latency.
#pragma once
#include <string>
#include <vector>

#include "bench/programs/latencies.h"
#include "bench/programs/load_connection.h"
#include "bench/programs/requests.h"

namespace moldau::bench {

// A partition that was empty and has one producer, so that an offset tells when its request was due.
struct TailedPartition {
  Leader leader;
  int64_t first_due_ns = 0;
};

// Reads the partitions until every record that was due has arrived. Adds for each request the time from when it was due
// until a fetch returned it. One that hasn't arrived at `give_up_ns` counts with the age that it has reached.
// Without a rate, it adds a 0 for each request that it reads within the measured time.
void tail(const std::string& topic, const std::vector<TailedPartition>& partitions, const LoadShape& shape,
          int64_t give_up_ns, Latencies& latencies);

}  // namespace moldau::bench
