// SourceWatch: follows a mirror's source over several looks, until its clients have stopped. Each method returns what is still awaited,
// or an empty text.
#pragma once
#include "cli/mirror/mirror_session.h"
#include "operations/mirror/cluster_facts.h"

namespace moldau::cli {

class SourceWatch {
 public:
  explicit SourceWatch(Cluster& source) : source_(source) {}

  // The ends and offsets in `facts` must stay the same for a second.
  std::string awaited_quiet(const ClusterFacts& facts);
  // No group in `facts` may consume the topics, and `facts` must have been read after the last one has left.
  std::string awaited_members(const MirrorStatus& status, const ClusterFacts& facts);

 private:
  Cluster& source_;
  std::optional<ClusterFacts> last_;
  std::string last_change_ = "the source to stay quiet for a second";
  Instant quiet_since_ = source_.wire().now();
  std::string consuming_;  // a group, at the last look
};

}  // namespace moldau::cli
