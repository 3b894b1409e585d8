// A replica's files on a simulated disk, read without the node's code.
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "sim/sim_file_system.h"

namespace moldau::sim {

struct StoredBatch {
  int64_t base = 0;
  int64_t last = 0;
  int32_t epoch = 0;
  uint32_t crc = 0;
  std::string path;
  int64_t position = 0;
  int64_t size = 0;
};

struct StoredLog {
  std::vector<StoredBatch> batches;     // up to the first flaw
  std::vector<std::string> side_files;  // indexes and snapshots that are not empty
  std::string flaw;                     // empty: every batch is whole and in order
};

StoredLog read_stored_log(SimFileSystem& disk, const std::string& directory);

// Describes the first batch of `before` in [from, end) that `now` lacks or has changed. Empty if there is none.
std::string first_lost_batch(const StoredLog& before, const StoredLog& now, int64_t from, int64_t end);

}  // namespace moldau::sim
