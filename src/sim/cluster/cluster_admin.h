// ClusterAdmin: creates what the others work on, then, now and then, topics that come and go, reassignments, elections and
// deletions of records. Its requests may be done, refused or lost: what counts is what the invariants see.
// Owner: one lane of a client node.
#pragma once
#include "sim/clients/cluster_client.h"
#include "sim/cluster/cluster_plan.h"
#include "sim/invariants/replica_timelines.h"

namespace moldau::sim {

class ClusterAdmin final : public ClusterClient {
 public:
  ClusterAdmin(ClientWorld& world, const ClusterPlan& plan) : ClusterClient(world), plan_(plan) {}
  static std::string topic(int number) { return "t" + std::to_string(number); }
  bool has_topics() const { return next_topic_ >= plan_.topics; }
  int64_t topics_created() const { return created_; }

  // `readable_from`: up to which offset of a partition nobody wants to read any more.
  void begin_to_disturb(std::function<int64_t(int32_t partition)> readable_from);
  // It requests unclean elections of the partitions that `waiting` returns, as an operator would.
  void elect_uncleanly(std::function<std::vector<PartitionName>()> waiting) { waiting_ = std::move(waiting); }
  void resume_cleanup() { is_cleanup_paused_ = true; }  // after a quorum recovery
  void calm_down() { disturbing_ = false; }
  void create_one_more(int partitions = 1) {
    one_more_ = partitions;
    if (connection_ && !busy_) next();
  }

 private:
  void on_ready() override { next(); }
  void on_lost() override { busy_ = false; }
  void next();
  void idle();
  void create(const std::string& name, int partitions);
  void disturb();
  void remove_scratch();
  void reassign();
  void elect(bool unclean, const std::vector<PartitionName>& partitions = {});  // none: all
  void end_cleanup_pause();
  void enable_quorum_feature();
  void set_quotas();
  void enable_healing();
  void change_quorum();
  void delete_records();

  const ClusterPlan& plan_;
  std::function<int64_t(int32_t)> readable_from_;
  std::function<std::vector<PartitionName>()> waiting_;
  int next_topic_ = 0;
  int scratch_ = 0;
  int scratch_removed_ = 0;
  int64_t created_ = 0;
  bool disturbing_ = false;
  int one_more_ = 0;  // partitions of the topic to create
  bool busy_ = false;
  bool has_quorum_feature_ = false;
  bool has_quotas_ = false;
  bool has_healing_ = false;
  bool is_cleanup_paused_ = false;
};

}  // namespace moldau::sim
