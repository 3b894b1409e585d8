// PartitionDamager: damages the files of one partition's replicas, and leaves an intact copy of each batch.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/damage/stored_log.h"
#include "sim/prng.h"

namespace moldau::sim {

class PartitionDamager {
 public:
  struct Replica {
    int node = 0;
    SimFileSystem* disk = nullptr;
    StoredLog log;                                     // before any damage
    std::vector<std::pair<int64_t, int64_t>> damaged;  // first and last offsets
  };
  struct Strike {
    std::string kind;
    std::string place;
  };

  // Every replica has the batches in [start, end), and only those are damaged.
  PartitionDamager(std::vector<Replica> replicas, int64_t start, int64_t end)
      : replicas_(std::move(replicas)), start_(start), end_(end) {}

  // Nullopt if the damage that was drawn is not allowed.
  std::optional<Strike> strike(Prng& dice);

  const std::vector<Replica>& replicas() const { return replicas_; }
  int64_t end() const { return end_; }

 private:
  // Counts the batches that overlap these bytes as damaged, if another replica has all of them intact.
  bool sacrifice(Replica& replica, const std::string& path, int64_t position, int64_t length);

  std::vector<Replica> replicas_;
  int64_t start_;
  int64_t end_;
};

}  // namespace moldau::sim
