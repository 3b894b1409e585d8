// What the owners of logs offer to the scrubber and to the operator's requests about damage (docs/runbooks/damaged-log.md).
// Every call is made on the control lane, and every callback runs there.
#pragma once
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace moldau::ports {

enum class DamageState : uint8_t {
  kRepairing,     // a repair is under way or about to begin
  kWaiting,       // a replica that may have an intact copy cannot be reached
  kNoIntactCopy,  // every other replica has responded without one, or there is no other replica
};

struct Damage {
  std::string topic;  // __cluster_metadata for the metadata log and its snapshots
  PartitionId partition{0};
  Offset first{0}, last{0};  // both inclusive
  std::string file;          // its path
  std::string cause;         // such as "checksum mismatch at byte 4096"
  DamageState state = DamageState::kRepairing;
  std::vector<BrokerId> waiting_for = {};  // for kWaiting
};

struct DamageSample {
  std::vector<Damage> ranges;  // not repaired yet
  // Since the node started:
  uint64_t found = 0, repaired = 0, skipped = 0;  // ranges
  uint64_t repair_bytes = 0;                      // fetched from other nodes
};

// A log in log.dirs that the metadata neither assigns to this broker nor proves to be deleted or moved.
struct UnknownLog {
  std::string path;
  int64_t bytes = 0;
  std::string reason;
};

class UnknownLogsPort {
 public:
  virtual ~UnknownLogsPort() = default;
  virtual std::vector<UnknownLog> unknown_logs() const = 0;  // from memory
};

class MetadataScrubPort {
 public:
  struct Step {
    int64_t bytes = 0;      // read by this step
    bool finished = false;  // the next step begins a new pass
  };

  virtual ~MetadataScrubPort() = default;
  // Checks about `max_bytes` more of the metadata log and its snapshots, and starts the repair of what it finds. One call at a
  // time. `done` runs at most once, in a task of its own; not if the node stops first. An error ends the pass.
  virtual void scrub(int64_t max_bytes, std::move_only_function<void(Result<Step>)> done) = 0;
  virtual void rewind_scrub() = 0;  // between steps: the next step begins a new pass
  virtual DamageSample damage() const = 0;
};

}  // namespace moldau::ports
