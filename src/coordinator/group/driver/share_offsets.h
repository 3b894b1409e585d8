// ShareOffsets: the requests that read, reset or delete the progress of share groups. They span the group's shard, the share
// coordinators and, for the lag, the partitions' leaders.
// Owner: the GroupCoordinator. Requests may come from any lane; descriptions run on the control lane.
#pragma once
#include <list>
#include <set>

#include "coordinator/group/driver/high_watermark_lookup.h"
#include "coordinator/group/driver/hosted_groups.h"
#include "coordinator/runtime/coordinator_runtime.h"
#include "ports/groups.h"
#include "protocol/messages/describe_share_group_offsets.h"

namespace moldau {

class ShareOffsets {
 public:
  struct Parts {
    CoordinatorRuntime<HostedGroups>& shards;
    ports::ShareStatePort& state;
    HighWatermarkLookup::Parts leaders;                // its lane is the control lane
    const std::shared_ptr<const ClusterImage>& image;  // the newest of the control lane; may be null
  };

  explicit ShareOffsets(Parts parts) : p_(std::move(parts)) {}

  void describe(ports::GroupCommand command);
  void alter(ports::GroupCommand command);
  void remove(ports::GroupCommand command);
  // The first step of DeleteGroups. A group whose state could not be deleted still has_remote_state(). `done` runs on `from`.
  void delete_state(io::Lane& from, const std::vector<std::string_view>& groups, io::Task done);
  // On the control lane. Fails the running descriptions and all later ones.
  void close();

 private:
  using Response = protocol::DescribeShareGroupOffsetsResponse;
  struct Description {
    explicit Description(ports::GroupCommand received) : command(std::move(received)) {}
    ports::GroupCommand command;
    std::shared_ptr<const ClusterImage> image;
    Response response;  // its views point into the request and the image
    // One of each for every existing partition of the response.
    std::vector<ShareStateCalls::Target> targets;
    std::vector<Response::DescribeShareGroupOffsetsResponsePartition*> results;
    std::vector<ShareStateCalls::Summary> summaries;
    std::set<std::string_view> listed_groups;  // their partitions are the initialized ones
    std::optional<ShareStateCalls> calls;
    std::optional<HighWatermarkLookup> lookup;
    io::Lifetime lifetime;
  };
  using Running = std::list<Description>::iterator;

  template <class Request>
  void change(ports::GroupCommand command);
  void list_partitions(Running running);
  void read_summaries(Running running);
  void read_high_watermarks(Running running);
  void finish(Running running, Result<ports::KeptAny> result);

  const Parts p_;
  std::list<Description> descriptions_;
  bool closed_ = false;
};

}  // namespace moldau
