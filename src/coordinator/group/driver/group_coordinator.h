// GroupCoordinator: the groups of all partitions of __consumer_offsets that this broker leads. It turns each request into
// operations of the coordinator runtime.
// Owner: the control lane; the port's methods may be called on any lane.
#pragma once
#include <memory>
#include <vector>

#include "coordinator/group/driver/hosted_groups.h"
#include "coordinator/group/driver/share_offsets.h"
#include "coordinator/runtime/coordinator_runtime.h"
#include "io/runtime.h"
#include "ports/groups.h"
#include "raft/metadata/image_subscriber.h"

namespace moldau {

struct CoordinatorOptions : ShardOptions {
  GroupOptions groups;
  share_group::Options shares;
};

class GroupCoordinator final : public ports::GroupsPort, public ImageSubscriber {
 public:
  struct Parts {
    io::Runtime& runtime;
    Partitions& partitions;
    ports::PeersPort& peers;
    ports::ShareStatePort& share_state;
    BrokerId self;
    std::string listener;  // inter.broker.listener.name
  };

  // Add it to the follower behind those who open the partitions' logs.
  GroupCoordinator(const Parts& parts, const CoordinatorOptions& options);
  ~GroupCoordinator() override;

  // No request is served after that; `done` on the control lane.
  void close(io::Task done) {
    share_offsets_.close();
    shards_.close(std::move(done));
  }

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
  void execute(ports::GroupCommand command) override;

  // ImageSubscriber
  std::string_view name() const override { return "groups"; }
  void apply(ImageChange change, io::Task done) override;

 private:
  struct Sampling;

  // Each serves the command whose request is the first argument. The request lives as long as the command.
  using Command = ports::GroupCommand;
  void serve(const protocol::JoinGroupRequest&, Command);
  void serve(const protocol::SyncGroupRequest&, Command);
  void serve(const protocol::HeartbeatRequest&, Command);
  void serve(const protocol::LeaveGroupRequest&, Command);
  void serve(const protocol::ConsumerGroupHeartbeatRequest&, Command);
  void serve(const protocol::OffsetCommitRequest&, Command);
  void serve(const protocol::OffsetDeleteRequest&, Command);
  void serve(const protocol::OffsetFetchRequest&, Command);
  void serve(const protocol::DescribeGroupsRequest&, Command);
  void serve(const protocol::ConsumerGroupDescribeRequest&, Command);
  void serve(const protocol::ShareGroupHeartbeatRequest&, Command);
  void serve(const protocol::ShareGroupDescribeRequest&, Command);
  void serve(const protocol::DeleteGroupsRequest&, Command);
  void serve(const protocol::ListGroupsRequest&, Command);
  void serve(const protocol::StreamsGroupHeartbeatRequest&, Command);
  void serve(const protocol::StreamsGroupDescribeRequest&, Command);
  void serve(const protocol::StreamsGroupTopologyDescriptionUpdateRequest&, Command);

  template <class Request, class... Others>
  void dispatch(Command& command);
  template <class Plan>
  void park(std::string_view group, Command command, Plan plan);
  template <class Plan>
  void operate(std::string_view group, Command command, Plan plan);
  template <class Plan, class Finish>
  void each_group(const std::vector<std::string_view>& groups, Command command, Plan plan, Finish finish);
  void sample_from(const std::shared_ptr<Sampling>& sampling, ShardPlace place, std::string from);

  io::Runtime& runtime_;
  const consumer::Options consumer_options_;
  const bool serves_streams_;
  CoordinatorRuntime<HostedGroups> shards_;
  std::shared_ptr<const ClusterImage> image_;
  ShareOffsets share_offsets_;
};

}  // namespace moldau
