// ReportsPort: this node's reports (protocol/reports.h), as JSON. console/openapi.yaml describes their contents.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "io/lane.h"
#include "protocol/reports.h"

namespace moldau {
struct TopicAccess;
}

namespace moldau::ports {

struct ReportRequest {
  ReportKind kind{};
  std::string topic = {};  // these two are for kPartitionHistory
  PartitionId partition{0};
  std::string group = {};                                // these two are for kLagHistory
  std::shared_ptr<const TopicAccess> topic_access = {};  // null: all topics

  bool operator==(const ReportRequest&) const = default;
};

class ReportsPort {
 public:
  using Report = Result<std::shared_ptr<const std::string>>;
  using Done = std::move_only_function<void(Report)>;

  virtual ~ReportsPort() = default;
  // From any lane; `done` runs on `from`, once. Errors:
  //   NOT_LEADER_OR_FOLLOWER      this node is not the active controller
  //   UNKNOWN_TOPIC_OR_PARTITION  the partition does not exist and was not deleted recently
  //   REQUEST_TIMED_OUT           a lane is stalled
  //   THROTTLING_QUOTA_EXCEEDED   too many requests wait
  //   BROKER_NOT_AVAILABLE        the node is shutting down
  virtual void report(io::Lane& from, ReportRequest request, Done done) = 0;
};

}  // namespace moldau::ports
