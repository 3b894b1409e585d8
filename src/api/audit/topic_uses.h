// TopicUses: writes the audit line for the first read and the first write of each user, topic and host in an interval.
// Each lane remembers what it has seen, so a request takes the lock only if it is the lane's first.
#pragma once
#include <array>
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
      : log_(log), of_lanes_(lanes, OfLane{audit::FirstUses(interval)}), of_node_(interval) {}

  // On `lane`, after the call has got records of the topic (kRead) or stored some (kWrite).
  void note(audit::Kind kind, const Call& call, const Uuid& topic, const io::Lane& lane,
            const ClusterImage& image);

 private:
  // What a connection has last done. Repeating that needs no hash of its user and host.
  struct LastUse {
    std::weak_ptr<const ConnectedClient> alive;
    const ConnectedClient* client = nullptr;
    Uuid topic;
    audit::Kind kind{};
    Instant until;
  };
  struct OfLane {
    audit::FirstUses uses;
    std::array<LastUse, 61> last{};  // by the client's address in memory
  };

  audit::AuditLog& log_;
  std::vector<OfLane> of_lanes_;
  std::mutex mutex_;  // guards the next
  audit::FirstUses of_node_;
};

}  // namespace moldau::api
