// GroupCoordinator: the groups of all partitions of __consumer_offsets that this broker leads. It turns each request into
// operations of the coordinator runtime.
// Owner: the control lane; the port's methods may be called on any lane.
#pragma once
#include <memory>
#include <vector>

#include "coordinator/group/driver/hosted_groups.h"
#include "coordinator/runtime/coordinator_runtime.h"
#include "io/runtime.h"
#include "ports/groups.h"
#include "raft/metadata/image_subscriber.h"

namespace moldau {

struct CoordinatorOptions : ShardOptions {
  GroupOptions groups;
};

class GroupCoordinator final : public ports::GroupsPort, public ImageSubscriber {
 public:
  // Add it to the follower behind those who open the partitions' logs.
  GroupCoordinator(io::Runtime& runtime, Partitions& partitions, BrokerId self,
                   const CoordinatorOptions& options);
  ~GroupCoordinator() override;

  // No request is served after that; `done` on the control lane.
  void close(io::Task done) { shards_.close(std::move(done)); }

  // Copies the groups of all loaded shards, a slice for each task. `take` gets each slice once its offsets are committed, and
  // `done` follows the last. All on the control lane.
  using TakeSamples = std::function<void(std::vector<GroupSample>)>;
  void sample(TakeSamples take, io::Task done);
  // The newest image, on the control lane; null before the first.
  const std::shared_ptr<const ClusterImage>& image() const { return image_; }

  // For the transaction coordinator's markers.
  ShardTable& shards() { return shards_; }

  // ports::GroupsPort
  PartitionId partition_for(const io::Lane& lane, const TopicImage& offsets_topic,
                            std::string_view group) const override;
  void join(ports::RequestContext, ports::Kept<protocol::JoinGroupRequest>,
            ports::Answer<protocol::JoinGroupResponse>) override;
  void sync(ports::RequestContext, ports::Kept<protocol::SyncGroupRequest>,
            ports::Answer<protocol::SyncGroupResponse>) override;
  void heartbeat(ports::RequestContext, ports::Kept<protocol::HeartbeatRequest>,
                 ports::Answer<protocol::HeartbeatResponse>) override;
  void leave(ports::RequestContext, ports::Kept<protocol::LeaveGroupRequest>,
             ports::Answer<protocol::LeaveGroupResponse>) override;
  void consumer_heartbeat(ports::RequestContext, ports::Kept<protocol::ConsumerGroupHeartbeatRequest>,
                          ports::Answer<protocol::ConsumerGroupHeartbeatResponse>) override;
  void commit(ports::RequestContext, ports::Kept<protocol::OffsetCommitRequest>,
              ports::Answer<protocol::OffsetCommitResponse>) override;
  void commit_in_transaction(ports::RequestContext, TransactionalWriter,
                             ports::Kept<protocol::OffsetCommitRequest>,
                             ports::Answer<protocol::OffsetCommitResponse>) override;
  void delete_offsets(ports::RequestContext, ports::Kept<protocol::OffsetDeleteRequest>,
                      ports::Answer<protocol::OffsetDeleteResponse>) override;
  void fetch(ports::RequestContext, ports::Kept<protocol::OffsetFetchRequest>,
             ports::Answer<protocol::OffsetFetchResponse>) override;
  void describe(ports::RequestContext, ports::Kept<protocol::DescribeGroupsRequest>,
                ports::Answer<protocol::DescribeGroupsResponse>) override;
  void describe_consumers(ports::RequestContext, ports::Kept<protocol::ConsumerGroupDescribeRequest>,
                          ports::Answer<protocol::ConsumerGroupDescribeResponse>) override;
  void remove(ports::RequestContext, ports::Kept<protocol::DeleteGroupsRequest>,
              ports::Answer<protocol::DeleteGroupsResponse>) override;
  void list(ports::RequestContext, ports::Kept<protocol::ListGroupsRequest>,
            ports::Answer<protocol::ListGroupsResponse>) override;

  // ImageSubscriber
  std::string_view name() const override { return "groups"; }
  void apply(ImageChange change, io::Task done) override;

 private:
  struct Sampling;

  template <class Request, class Plan>
  void operate(ports::RequestContext caller, ports::Kept<Request> request,
               ports::Answer<typename Request::Response> answer, Plan plan);
  template <class Piece, class Plan, class Done>
  void each_group(io::Lane& from, const std::vector<std::string_view>& groups, Plan plan, Done done);
  void sample_from(const std::shared_ptr<Sampling>& sampling, ShardPlace place, std::string from);

  io::Runtime& runtime_;
  const consumer::Options consumer_options_;
  CoordinatorRuntime<HostedGroups> shards_;
  std::shared_ptr<const ClusterImage> image_;
};

}  // namespace moldau
