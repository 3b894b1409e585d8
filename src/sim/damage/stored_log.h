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

StoredLog read_stored_log(const SimFileSystem& disk, const std::string& directory);

std::vector<uint8_t> read_bytes(const PagedBytes& file, int64_t position, int64_t size);

// Recovery takes bad bytes below this offset for damage, even after a power loss. From there on they may be a torn write.
int64_t provably_durable_end(const SimFileSystem& disk, const std::string& directory);

}  // namespace moldau::sim
