// ClusterPlan: what one seed's cluster, load and faults are like.
#pragma once
#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "sim/cluster/features.h"
#include "sim/prng.h"
#include "sim/sim_runtime.h"

namespace moldau::sim {

// What may happen to disks, such that nothing acknowledged may be lost, except with kAnyLoss.
enum class DiskPeril : uint8_t {
  kNone,        // processes are killed, the page cache stays
  kFlushed,     // all is flushed before it is acknowledged: power is lost anywhere, syncs fail
  kOneAtATime,  // nothing is flushed: power is lost by one broker at a time, while all others are in sync
  kOneLossy,  // nothing is flushed, but the eligible leader replicas are known (KIP-966): as long as no other broker
              // recovers from a power loss, or was killed, one may lose it at any time
  kOneCopyLeft,  // with the ELR: any broker loses power or its disk, if another one has each committed record
  kAnyLoss,      // likewise, also the last copy; only an unclean election may then lose records
};

// What happens to the one bad node (sim/victim).
enum class VictimFault : uint8_t { kRestart, kAbsentDirectory, kOldDirectory, kSecondProcess, kClock, kFile };
inline constexpr std::array<std::string_view, 6> kVictimFaultNames{
    "restart", "absent-directory", "old-directory", "second-process", "clock-jump", "bad-file"};

inline constexpr uint16_t kRegistryPort = 8081;
inline constexpr const char* kMirrorSource = "source";  // the name of the machine and of the mirror
inline constexpr std::string_view kTierKeyPrefix = "cluster/";
inline constexpr const char* kTierCacheSizeKey = "rsm.config.fetch.chunk.cache.size";

struct ClusterPlan {
  bool combined = true;  // three nodes of both roles; else three controllers and three brokers
  int brokers = 3;       // if combined, those after the third are brokers only
  int replicas = 3;      // of the clients' topics
  int lanes = 1;
  DiskPeril peril = DiskPeril::kNone;
  bool eligible_leaders = false;  // the feature of KIP-966
  bool under_replicated = false;  // creation with too few brokers, KIP-409
  bool quorum_acks = false;       // the first topic has quorum.required.acks=k, KIP-250
  int k = 2;
  int topics = 1;
  int partitions = 1;  // each
  int min_isr = 2;
  bool moldau_defaults =
      false;  // no file and no topic sets the min ISR or the syncs; otherwise Kafka's defaults
  std::map<std::string, std::string> topic_configs = {};
  std::map<std::string, std::string> node_configs = {};  // override the simulation's usual ones
  int64_t snapshot_every_bytes = 1'000'000;
  int producers = 2;                // a partition, at most
  bool each_producer_kind = false;  // instead: one producer of each kind, the idempotent one first
  int producer_pause_ms = 100;      // of those, at most
  bool fragmented_writes = true;    // without them, a fault that looks for a request always finds it
  int members = 0;                  // of the SteadyGroup
  bool transactions = false;
  bool groups = false;   // another group, whose members use both protocols (sim/groups)
  bool shares = false;   // a share group (sim/shares)
  bool streams = false;  // a streams group (sim/streams)
  int byte_rate_quota =
      0;  // of all producers together on each broker, and half as much again for consumers; 0: no quotas
  bool compaction = false;          // a compacted topic (sim/compaction)
  bool keyed_transactions = false;  // in that topic
  bool new_producers = false;       // idempotent producers start again with a new id after a few batches
  int large_record_bytes = 0;       // of their first record
  bool unclean_elections = false;   // the administrator requests them
  uint64_t tiny_limit_percent = 0;  // of the internal limits (base/simulation_hooks.h)
  int heal_delay_ms = 0;            // auto.heal.delay.ms; 0: no automatic healing
  bool racks = false;               // three
  bool tiered = false;              // the clients' topics (sim/tiered)
  bool mirror = false;              // of a second cluster (sim/mirror)
  bool registry = false;            // the schema registry (sim/registry)
  bool undelete = false, backup = false;  // sim/undo
  bool administration = false;
  bool clock_faults = false;
  bool damage = false;       // to the files of any replicas (sim/damage)
  bool outages = false;      // all nodes lose power at once (sim/power)
  bool directories = false;  // two for the logs, and replicas move between them
  bool recovery = false;     // the quorum is lost and recovered (sim/recovery)
  int victim = 0;            // the id of the one bad node; 0: there is none
  std::vector<VictimFault> victim_faults = {};
  bool name_faults = false;
  bool disk_full = false;
  bool half_dead = false;    // the liveness phase leaves one node with a hung disk or some cut links
  bool disk_stalls = false;  // of the data disk; the metadata log then has a disk of its own
  Isolation isolation = kIsolated;
  Duration faulty{};
  Duration between_faults{};

  bool loses_disks() const { return peril == DiskPeril::kOneCopyLeft || peril == DiskPeril::kAnyLoss; }
  int first_broker() const { return combined ? 1 : 4; }
  bool clocks_agree() const { return !clock_faults && victim == 0; }
  // A replica with the last intact copy of a batch may be reassigned away.
  bool removes_replicas() const {
    return administration || unclean_elections || heal_delay_ms > 0 || compaction;
  }
  std::vector<std::string> log_dirs() const;
  std::string metadata_dir() const { return disk_stalls ? "/metadata" : "/data"; }
  std::vector<std::string> all_dirs() const;
  std::string text() const;
};

ClusterPlan draw_cluster_plan(Prng& prng, std::optional<Feature> forced = std::nullopt);

}  // namespace moldau::sim
