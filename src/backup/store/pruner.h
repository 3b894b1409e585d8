// Pruner: deletes the points that have expired, and then the objects that no remaining point needs.
//
// Invariants
//   PointsFirst  an object goes only after all points that need it
//   NewestStays  whatever the clocks say
#pragma once
#include <deque>
#include <map>

#include "backup/store/catalog.h"

namespace moldau::backup {

class Pruner {
 public:
  Pruner(Bucket& bucket, int64_t keep_ms) : bucket_(bucket), keep_ms_(keep_ms) {}

  // Does a part of the work. False: nothing is left to do.
  Result<bool> step();
  void on_point() { has_listed_ = false; }

 private:
  using Starts = std::map<int64_t, int64_t>;  // offsets by chain

  Status expire_points();
  Status remove_all(const std::vector<std::string>& keys);
  bool is_due(int64_t index) const;
  Status review(int64_t number, const std::vector<Bucket::Entry>& entries);

  Bucket& bucket_;
  const int64_t keep_ms_;
  bool has_listed_ = false;
  std::string oldest_;  // the key of the oldest point
  Starts starts_;       // of that point; it lacks the chains that have ended
  ListedIndexes due_;
  // For each index that was reviewed: its objects stay at least until a chain starts at or after its offset here.
  std::map<int64_t, Starts> needed_until_;
  int64_t listed_until_ = -1;  // the highest index in `listed_`, or that it has had
  ListedIndexes listed_;
};

}  // namespace moldau::backup
