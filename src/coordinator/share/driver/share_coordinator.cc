#include "coordinator/share/driver/share_coordinator.h"

#include <utility>

#include "metadata/topic_names.h"

namespace moldau::share_state {

Coordinator::Coordinator(io::Runtime& runtime, Partitions& partitions, BrokerId self, const Options& options)
    : counts_(runtime.all_lanes().size()),
      shards_({runtime, partitions, self, std::string(kShareGroupStateTopic),
               "After the restart most share partitions have no state: reset the offsets of all share groups "
               "then",
               options.log},
              [this, snapshots = options.snapshots](const ShardIdentity& identity) {
                return std::make_unique<HostedStates>(snapshots, counts_[identity.lane], identity.partition);
              }) {}

void Coordinator::execute(io::Lane& from, ShareStateRequest request, Done done) {
  ASSERT(from.inside(), "gather() starts all parts before it returns");
  const std::vector<io::Lane*> lanes(request.parts.size(), &from);
  io::gather<Result<ShareState>>(
      from, lanes,
      [this, &from, &request](size_t i, auto reply) {
        ShareStatePart& part = request.parts[i];
        const ShardPlace place = shards_.place_of(from, share_coordinator_key(request.group, part.partition));
        shards_.start<ShareState>(
            from, place,
            [action = request.action, key = SharePartitionKey{request.group, part.partition},
             given = std::move(part.state)](HostedStates& shard, ShardOperation& operation,
                                            ShardReply<ShareState> respond) {
              shard.execute(operation, action, key, given, std::move(respond));
            },
            std::move(reply));
      },
      std::move(done));
}

}  // namespace moldau::share_state
