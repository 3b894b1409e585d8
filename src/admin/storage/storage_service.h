// StorageService: owns the node's scrubber, and reports damage to commands, health probes and /metrics.
//
// Invariants
//   fresh     A report comes from a sample that began after its request had arrived. Requests that wait share the next one.
//   bounded   At most kMaxRequests wait. A stalled lane has at most one sampling task in its queue.
//   one reply Each request gets one result, also after stop().
// Owner: the control lane.
#pragma once
#include <optional>

#include "admin/storage/storage_metrics.h"
#include "admin/storage/storage_peers.h"
#include "config/resolution.h"
#include "io/reserve/disk_reserve.h"
#include "ports/metrics.h"
#include "replication/scrub/hosted_scrub.h"

namespace moldau::admin {

class StorageService final : public ports::StoragePort {
 public:
  static constexpr size_t kMaxRequests = 256;
  static constexpr Duration kLaneTimeout = std::chrono::seconds(1);

  struct Parts {  // all outlive the service
    io::Runtime& runtime;
    ports::MetadataScrubPort& metadata;
    Partitions* partitions;  // null, as the next: the node is only a controller
    const ports::UnknownLogsPort* unknown_logs;
    std::string metadata_log_dir;
    std::function<std::shared_ptr<const ClusterImage>()> image;
    StoragePeers::Parts peers;
  };

  StorageService(Parts parts, const config::BrokerValues& values);

  void start();  // once the logs are loaded
  void stop();
  using Disks = std::function<std::vector<const io::DiskReserve*>()>;
  void report_disks(Disks disks) { disks_ = std::move(disks); }
  void report_stall(std::function<std::string()> stall) { stall_ = std::move(stall); }
  using Degraded = std::function<std::vector<health::ReportedDegradation>()>;
  void report_degraded(Degraded degraded) { degraded_ = std::move(degraded); }
  using Messages = std::function<std::vector<std::string>()>;
  void report_dead_letters(Messages stuck) { stuck_dead_letters_ = std::move(stuck); }
  void report_queues(Messages stalled) { stalled_queues_ = std::move(stalled); }
  void report_registry(Messages problems) { registry_problems_ = std::move(problems); }
  void report_mirrors(Messages stalled) { stalled_mirrors_ = std::move(stalled); }
  void report_replicas(Messages stuck) { stuck_replicas_ = std::move(stuck); }
  void report_tier(ports::TierSampler sampler) { tier_ = std::move(sampler); }
  void reconfigure(const config::BrokerValues& values);
  void add_metrics(metrics::Registry& registry);

  void handle(io::Lane& from, ports::StorageRequest request, Done done) override;
  // The reports of all nodes that respond within StoragePeers::kTimeout. `done` may not run after stop().
  void survey(std::function<void(health::StorageReports)> done);

 private:
  using OnSample = std::move_only_function<void(const Result<StorageSample>&)>;
  using OnReport = StoragePeers::Done;

  void execute(const ports::StorageRequest& request, OnReport done);
  void skip(const ports::StorageRequest& request, OnReport done);
  void describe(const ports::StorageRequest& request, OnReport done);
  void describe_holds(const std::string& topic, OnReport done);
  void sample(OnSample done);
  void begin_sample();
  void add_tier(StorageSample sample);
  void end_sample(const Result<StorageSample>& sample);
  StorageSample merge(std::vector<ports::DamageSample> parts) const;
  void fail_samples(const Error& error);

  const Parts parts_;
  io::Lane& home_;
  std::unique_ptr<HostedScrub> logs_, remote_logs_;
  Scrubber scrubber_;
  StoragePeers peers_;
  bool cleanup_paused_;
  Disks disks_;
  std::function<std::string()> stall_;
  Degraded degraded_;
  Messages stuck_dead_letters_, stalled_queues_, stalled_mirrors_, stuck_replicas_, registry_problems_;
  ports::TierSampler tier_;
  std::optional<Error> unavailable_;
  std::map<uint64_t, Done> requests_;
  uint64_t next_request_ = 0;
  std::vector<OnSample> sampling_, next_sample_;
  bool lane_is_overdue_ = false;
  io::Timer lane_timeout_;
  io::Lifetime lifetime_;
};

}  // namespace moldau::admin
