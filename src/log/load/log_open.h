// What a log is opened with. A current manifest overrules the offsets from Kafka's checkpoints.
#pragma once
#include <functional>
#include <optional>
#include <string>

#include "log/parts/log_files.h"
#include "log/parts/log_options.h"
#include "log/parts/manifest_file.h"

namespace moldau {

struct RecoveryProgress {
  int32_t segments_done = 0;  // of those that have to be scanned
  int32_t segments_total = 0;
  int64_t bytes_done = 0;
  int64_t bytes_total = 0;
};

struct LogOpen {
  std::string directory;  // <root>/<topic>-<partition>; created if it isn't there
  LogOptions options;
  Offset log_start{0};  // from log-start-offset-checkpoint; 0 if unknown
  std::optional<Offset>
      recovery_point;  // from recovery-point-offset-checkpoint; nullopt if unknown: everything is scanned
  std::optional<Offset> cleaned_to;  // from cleaner-offset-checkpoint; nullopt: it was never compacted
  bool clean_shutdown = false;   // the directory had a clean-shutdown marker, which may spare the recovery
  bool never_compacted = false;  // on any replica, as the metadata log: a gap in the offsets proves damage
  WallMs now_ms = 0;
  uint64_t jitter_seed = 0;  // where segment.jitter.ms is drawn from
  // Called between blocks of work from the thread that opens; returning false stops the opening with an error.
  std::function<bool(const RecoveryProgress&)> progress;
  Shortage* shortage = nullptr;  // set when opening fails
  WitnessSlot witness = {};
  LogExtent witnessed = {};  // if only the process has crashed: how far the log reached
  Offset journaled_end{0};   // the journal shows that the records below it were durable
  Uuid topic_id = {};
  ManifestScope manifest_scope = ManifestScope::kEverything;
  // It is the only replica, or the only one in the ISR and ELR. If its last records are lost,
  // their offsets stay in the log as a damaged range.
  bool only_copy = false;
  bool is_replicated = false;  // other replicas may follow its log start offset
  // The partition's. An unflushed batch with a later epoch is damaged, and would win every election.
  LeaderEpoch max_epoch{INT32_MAX};
  LogStatus status = LogStatus::kComplete;  // for a new log
};

}  // namespace moldau
