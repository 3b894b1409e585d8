// ImageLedger: I9: what the metadata log says up to an offset is the same on every node, replayed or loaded from a snapshot.
#pragma once
#include <map>
#include <optional>

#include "raft/metadata/metadata_follower.h"
#include "sim/invariants/invariant_report.h"

namespace moldau::sim {

class RareEvents;

class ImageLedger {
 public:
  ImageLedger(InvariantReport& report, RareEvents& rare) : report_(report), rare_(rare) {}
  // After an event of that node; `incarnation` of its process. True: there is a newer image than ever before.
  bool look(int node, uint64_t incarnation, const MetadataFollower& follower);
  // Null: none was ever seen.
  const ClusterImage* newest() const { return images_.empty() ? nullptr : &images_.rbegin()->second; }
  const std::map<Offset, ClusterImage>& all() const { return images_; }
  Offset newest_offset() const { return images_.empty() ? Offset(-1) : images_.rbegin()->first; }

 private:
  struct Seen {
    uint64_t incarnation = 0;
    Offset offset{-1};
  };
  InvariantReport& report_;
  RareEvents& rare_;
  std::map<int, Seen> seen_;
  std::map<Offset, ClusterImage> images_;
};

}  // namespace moldau::sim
