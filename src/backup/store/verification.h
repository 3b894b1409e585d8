// Reads all that some points need, and says what is missing or damaged.
#pragma once
#include <set>

#include "backup/store/chunk_reader.h"

namespace moldau::backup {

struct Verification {
  int64_t bytes = 0;
  std::map<std::string, std::set<std::string>> damage;  // the partitions, by a sentence that names the object
  std::vector<WallMs> whole_points;
};

// `on_progress` gets the bytes so far.
Result<Verification> verify_points(Bucket& bucket, std::span<const ListedPoint> points,
                                   const std::function<void(int64_t)>& on_progress);

}  // namespace moldau::backup
