// TopicUses: writes the audit line for the first read and the first write of each user, topic and host in an interval.
// Each lane remembers what it has seen, so a request takes the lock only if it is the lane's first.
#pragma once
#include <mutex>
#include <vector>

#include "api/call.h"
#include "security/audit/event.h"
#include "security/audit/first_uses.h"

namespace moldau {
class ClusterImage;
namespace audit {
class AuditLog;
}
}  // namespace moldau

namespace moldau::api {

class TopicUses {
 public:
  TopicUses(audit::AuditLog& log, size_t lanes, Duration interval)
      : log_(log), of_lanes_(lanes, audit::FirstUses(interval)), of_node_(interval) {}

  // On `lane`, after the call has got records of the topic (kRead) or stored some (kWrite).
  void note(audit::Kind kind, const Call& call, const Uuid& topic, const io::Lane& lane,
            const ClusterImage& image);

 private:
  audit::AuditLog& log_;
  std::vector<audit::FirstUses> of_lanes_;
  std::mutex mutex_;  // guards the next
  audit::FirstUses of_node_;
};

}  // namespace moldau::api
