// PartitionDamager: damages the files of one partition's replicas, and leaves an intact copy of each batch.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "sim/cluster/cluster_world.h"
#include "sim/damage/stored_log.h"

namespace moldau::sim {

// Damage to the batches of one replica.
struct Harm {
  BrokerId broker;
  int64_t first = 0, last = 0;  // offsets, with the gaps around them
  std::string file;             // its name in the log's directory
  int64_t position = 0;
  std::vector<uint8_t> before, after;  // the bytes there; `after` is empty if the file was removed
  bool unflushed = false;              // it lay above the recovery point
};

class PartitionDamager {
 public:
  // It damages only committed batches that every replica has, and nothing while the replicas change.
  PartitionDamager(ClusterWorld& cluster, const PartitionLedger& ledger);

  // Does nothing if the damage that it draws is not allowed.
  void strike();
  const std::vector<Harm>& harms() const { return harms_; }

 private:
  struct Replica {
    BrokerId broker;
    SimFileSystem* disk = nullptr;
    StoredLog log;  // before any damage
  };

  void strike_side_file(const Replica& replica);
  void flip_bit(const Replica& replica, const StoredBatch& batch);
  // Replaces these bytes with `after`, if enough other replicas have the batches there intact.
  void change(const Replica& replica, const std::string& path, int64_t position, int64_t length,
              std::vector<uint8_t> after, std::string_view kind);
  bool leaves_intact_copy(const Harm& harm);

  ClusterWorld& cluster_;
  const PartitionLedger& ledger_;
  Prng& dice_;
  std::vector<Replica> replicas_;  // none: no damage is allowed
  int64_t start_ = 0;
  int64_t end_;
  std::vector<Harm> harms_;
};

// Whether the file still has the wrong bytes.
bool is_present(const Harm& harm, const SimFileSystem& disk, const std::string& directory);
// Puts the old bytes back, unless the node has changed them since. True if it did.
bool undo(const Harm& harm, SimFileSystem& disk, const std::string& directory);

// Of the replica's log on that node, also while it is down; empty if there is none.
std::string find_log_directory(ClusterWorld& cluster, BrokerId broker, const PartitionLedger& ledger);

}  // namespace moldau::sim
