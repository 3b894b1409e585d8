// ShareHost: what the share partitions of one lane use. Owner: that lane.
#pragma once
#include <algorithm>
#include <functional>
#include <string>

#include "io/logger.h"
#include "ports/dead_letters.h"
#include "ports/images.h"
#include "ports/share_state.h"
#include "share/driver/batch_slicer.h"
#include "share/driver/last_attempts.h"
#include "share/driver/settings.h"

namespace moldau {
class PartitionLane;
}

namespace moldau::delivery {

// The bytes of a partition's batches between two offsets.
struct Measure {
  TopicPartition partition;
  Offset first, end;
  int64_t bytes = 0;
};

struct ShareHost {
  io::Lane& lane;
  io::Logger& logger;
  PartitionLane& partitions;
  const ports::ImagesPort& images;
  const SettingsSource& settings;
  ports::ShareStatePort& state;
  ports::DeadLettersPort& dead_letters;
  LastAttempts& last_attempts;
  // Reports why a share partition's dead letters are stuck. Empty: they no longer are.
  std::function<void(const SharePartitionKey&, std::string)> report_stuck;
  // Likewise after each failed request for its state, and at the next success.
  std::function<void(const SharePartitionKey&, std::string)> report_state;

  RecordCounts counts = {};
  int64_t state_failures = 0;
  int timestamp_reads = 0;  // in progress
  BatchSlicer slicer = {};
  std::optional<Measure> last_measure = {};

  Instant now() const { return lane.clock().now(); }
  const ClusterImage& image() const { return images.current(lane); }
  std::string describe(const SharePartitionKey& key) const;
};

// The pause after a failed request, which doubles with each further failure.
class RetryPause {
 public:
  bool is_waiting() const { return static_cast<bool>(timer_); }
  void begin(io::Lane& lane, io::Task then);
  void reset();

 private:
  io::Timer timer_;
  int failures_ = 0;
};

}  // namespace moldau::delivery
