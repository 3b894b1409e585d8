// Groups the intact batches of a damaged file into the parts that are kept as removed batches. Blocking.
#pragma once
#include <vector>

#include "base/ids.h"
#include "io/file_system.h"

namespace moldau {

struct SalvagedRange {
  int64_t begin = 0;
  int64_t end = 0;
};
using SalvagedPart = std::vector<SalvagedRange>;  // not empty, in the order of the file

// Searches from byte `from` to the end of the file. A part spans at most `part_bytes` of the file, or one batch.
// If too many bytes only look like batches, the search gives up and returns the remaining bytes unchecked.
io::IoResult<std::vector<SalvagedPart>> parts_to_keep(const io::File& file, Offset segment, int64_t from,
                                                      int64_t part_bytes);

}  // namespace moldau
