// ConfirmedLogs: what local retention needs in addition to RemoteLogs. Calls may be made on any lane.
#pragma once
#include "ports/remote_logs.h"

namespace moldau::ports {

class ConfirmedLogs : public RemoteLogs {
 public:
  // Like covered_end(), but counts only the segments that this broker has seen in its own store. It starts to look for the others.
  virtual Offset confirmed_end(const TopicPartition& partition, const EpochStarts& epochs,
                               Offset local_start) = 0;
};

}  // namespace moldau::ports
