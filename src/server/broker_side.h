// BrokerSide: what makes a node a broker: its partitions and their upkeep, its coordinators, and its life in the cluster.
//
//   start:  register → the first image that knows this broker: load the partitions' logs → ask to be unfenced → RUNNING
//   end:    announce the shutdown → stop the upkeep → close coordinators and logs
//
// Owner: the control lane.
#pragma once
#include <functional>
#include <memory>
#include <string>

#include "api/data/producer_id_blocks.h"
#include "api/services.h"
#include "coordinator/group/driver/group_coordinator.h"
#include "coordinator/group/lag/group_lag.h"
#include "coordinator/group/lag/lag_recorder.h"
#include "coordinator/group/lag/unread_ages.h"
#include "coordinator/share/driver/share_coordinator.h"
#include "coordinator/share/driver/state_client.h"
#include "coordinator/transaction/driver/transaction_coordinator.h"
#include "mirror_driver/mirrors.h"
#include "net/brokers/link_watch.h"
#include "raft/metadata/broker_lifecycle_driver.h"
#include "raft/metadata/former_replicas.h"
#include "raft/metadata/metadata_follower.h"
#include "replication/driver/assignment.h"
#include "replication/driver/cut_off_watch.h"
#include "replication/driver/directory_reports.h"
#include "replication/driver/log_dir_reader.h"
#include "replication/logs/checkpoint_schedule.h"
#include "replication/logs/log_cleaner.h"
#include "replication/logs/log_retention.h"
#include "replication/logs/stray_logs.h"
#include "replication/partition/slack_drain.h"
#include "replication/repair/driver/repairs.h"
#include "replication/synced/synced_topics.h"
#include "server/applied_metadata.h"
#include "server/disks/broker_disks.h"
#include "server/disks/slowness_reports.h"
#include "server/replication_side.h"
#include "server/storage.h"
#include "server/tier/tier_side.h"
#include "share/driver/shares.h"
#include "share/letters/dead_letter_sender.h"

namespace moldau::server {

class BrokerSide final : public ImageSubscriber {
 public:
  struct Parts {  // all outlive the broker
    io::Runtime& runtime;
    const NodeOptions& options;
    DiskMonitor& disks;
    Storage& storage;  // its directories become the broker's
    MetadataFollower& follower;
    ports::ControllerPort& controller;
    std::vector<io::Endpoint> bound;  // in the order of the options' listeners
    size_t open_files;                // how many segment files it may keep open
    ports::PeersPort& peers;
  };
  struct Events {
    std::function<void()> on_caught_up;  // with the metadata log; it is still fenced
    std::function<void()> on_running;
    std::function<void()> on_may_stop;  // after begin_shutdown(): nobody needs this broker any more
    std::function<void(const Error&)> on_failed;
    std::function<void(BrokerId)> on_leader_lost;        // by a replica fetcher, on its lane
    std::function<void(const ImageChange&)> on_applied;  // the partitions follow this image now
  };

  BrokerSide(Parts parts, Events events);

  // Subscribes and listens; before raft starts.
  void attach(RaftDriver& raft);
  void start(const std::string& cluster_id);
  // From on_running on: what runs beside requests.
  void start_upkeep();
  api::BrokerPorts ports() {
    return {*partitions_,   producer_ids_,       *groups_,          *log_dirs_,
            *transactions_, *share_coordinator_, unread_ages_.get()};
  }
  const TransactionCoordinator& transactions() const { return *transactions_; }
  share_state::Coordinator& share_coordinator() { return *share_coordinator_; }
  delivery::Shares& shares() { return *shares_; }
  const share::DeadLetterSender& dead_letters() const { return *dead_letters_; }
  TierSide* tier() { return tier_.get(); }  // null: tiered storage is off
  mirror::Mirrors& mirrors() { return *mirrors_; }
  KeptLogs& kept_logs() { return assignment_->kept_logs(); }
  GroupLag& group_lag() { return *group_lag_; }
  LagRecorder& lag_recorder() { return *lag_recorder_; }
  Partitions& partitions() { return *partitions_; }
  const DataDirectories& directories() const { return *directories_; }
  const ports::UnknownLogsPort& unknown_logs() const { return *strays_; }
  const Assignment& assignment() const { return *assignment_; }
  BrokerState state() const { return lifecycle_ ? lifecycle_->state() : BrokerState::kNotRunning; }
  const std::atomic<bool>& is_cut_off() const { return cut_off_->is_cut_off(); }

  void on_disk_checked(const io::DiskReserve& disk);
  BrokerDisks& disks() { return *disks_; }

  void begin_shutdown();
  void stop_upkeep();
  void close(std::function<void(const Status&)> done);

  std::string_view name() const override { return "partitions"; }
  void apply(ImageChange change, io::Task done) override;

 private:
  void build_partitions();
  void build_tier();
  void build_share_state();
  void build_share_delivery();
  void on_root_failed(size_t root, const Error& error);
  void build_upkeep();
  bool cordon_directories(const config::BrokerValues& values);
  void build_lifecycle();
  void report_node(protocol::BrokerHeartbeatRequest& heartbeat);
  void report_directories(const ClusterImage& image, const ClusterDelta& delta);
  void report_directory(const Uuid& topic_id, const TopicImage& topic, PartitionId partition);
  Uuid directory_id(size_t root) const;
  void on_state(BrokerState state);
  void get_ready(const ClusterImage& image);
  void close_logs(std::function<void(const Status&)> done);

  Parts parts_;
  Events events_;
  io::Runtime& runtime_;
  io::Lane& home_;
  const NodeOptions& options_;
  net::LinkWatch links_;
  std::unique_ptr<DataDirectories> directories_;
  size_t offline_before_stop_ = 0;
  FormerReplicas former_replicas_{options_.node_id, std::move(parts_.storage.former_replicas),
                                  parts_.follower.replay()};
  AppliedMetadata applied_{home_, options_, parts_.storage};
  std::unique_ptr<StrayLogs> strays_;
  std::unique_ptr<Partitions> partitions_;
  std::unique_ptr<TierSide> tier_;
  std::unique_ptr<ReplicationSide> replication_;
  std::unique_ptr<CutOffWatch> cut_off_;
  std::unique_ptr<SlownessReports> slowness_;
  std::unique_ptr<Repairs> repairs_;
  std::unique_ptr<SyncedTopics> synced_;
  std::unique_ptr<Assignment> assignment_;
  std::unique_ptr<BrokerDisks> disks_;
  std::unique_ptr<CheckpointSchedule> checkpoints_;
  std::unique_ptr<SlackDrain> drain_;
  std::unique_ptr<LogRetention> retention_;
  std::unique_ptr<LogCleaner> cleaner_;
  std::unique_ptr<share_state::Coordinator> share_coordinator_;
  std::unique_ptr<share_state::Client> share_state_;
  std::unique_ptr<share::DeadLetterSender> dead_letters_;
  std::unique_ptr<delivery::Shares> shares_;
  std::unique_ptr<GroupCoordinator> groups_;
  std::unique_ptr<mirror::Mirrors> mirrors_;
  std::unique_ptr<UnreadAges> unread_ages_;
  std::unique_ptr<GroupLag> group_lag_;
  std::unique_ptr<LagRecorder> lag_recorder_;
  std::unique_ptr<TransactionCoordinator> transactions_;
  std::unique_ptr<BrokerLifecycleDriver> lifecycle_;
  std::unique_ptr<DirectoryReports> reports_;
  api::ProducerIdBlocks producer_ids_;
  std::unique_ptr<LogDirReader> log_dirs_;
  Uuid incarnation_;           // of this process
  bool has_response_ = false;  // to the registration
  io::Task first_image_;       // waits for that response
  bool follows_ = false;       // an image has this process: from then on changes are followed
  bool ready_ = false;
  bool stopping_ = false;
  BrokerEpoch own_epoch_{-1};  // of the last registration of this process that an image has shown
};

}  // namespace moldau::server
