#include "admin/storage/storage_service.h"

#include <fmt/format.h>

#include "admin/storage/restored_logs.h"
#include "config/cleanup_pause.h"
#include "config/value.h"
#include "metadata/peers.h"
#include "replication/logs/lane_survey.h"
#include "replication/partition/lane_damage.h"

namespace moldau::admin {
namespace {

ScrubOptions scrub_options(const config::BrokerValues& values) {
  const auto text = [&](std::string_view key) {
    return config::broker_value(*config::find_broker_key(key), values).value_or("");
  };
  // A controller of Apache Kafka stores any value for these keys.
  const auto positive = [&](std::string_view key, int64_t otherwise) {
    const int64_t value = config::parse_integer(text(key)).value_or(0);
    return value > 0 ? value : otherwise;
  };
  return {config::parse_boolean(text("log.scrub.enable")).value_or(true),
          positive("log.scrub.bytes.per.second", ScrubOptions().bytes_per_second),
          positive("log.scrub.interval.ms", ScrubOptions().interval_ms),
          positive("log.initial.task.delay.ms", 0)};
}

std::unique_ptr<HostedScrub> hosted_scrub(io::Lane& home, Partitions* partitions, ScrubbedTier tier) {
  return partitions ? std::make_unique<HostedScrub>(home, *partitions, tier) : nullptr;
}

Error storage_lane_is_stalled() {
  return {ErrorCode::kRequestTimedOut, "one of its threads is blocked, probably by a disk"};
}

health::StorageReport storage_report_of(const StorageSample& sample, const ports::StorageRequest& request) {
  health::StorageReport report;
  const auto is_wanted = [&](const std::string& topic, PartitionId partition) {
    return (request.topic.empty() || topic == request.topic) &&
           (request.partition.value < 0 || partition == request.partition);
  };
  for (const ports::Damage& range : sample.damage.ranges) {
    if (!is_wanted(range.topic, range.partition)) continue;
    ++report.damage_count;
    if (report.damage.size() == health::StorageReport::kMaxListed) continue;
    report.damage.push_back({range.topic,
                             range.partition.value,
                             range.first.value,
                             range.last.value,
                             std::string(damage_state_name(range.state)),
                             {},
                             range.file,
                             range.cause});
    for (const BrokerId id : range.waiting_for) report.damage.back().waiting_for.push_back(id.value);
  }
  report.unknown_log_count = std::ssize(sample.unknown_logs);
  for (const ports::UnknownLog& log : sample.unknown_logs)
    if (report.unknown_logs.size() < health::StorageReport::kMaxListed)
      report.unknown_logs.push_back({log.path, log.bytes, log.reason});
  report.repaired = static_cast<int64_t>(sample.damage.repaired);
  report.scrubbed_ms = sample.scrubbed_ms;
  if (!sample.tier) return report;
  report.tier = tier_report_of(*sample.tier, request);
  for (const ports::DamagedObject& object : sample.tier->damaged)
    if (is_wanted(object.topic, PartitionId(object.partition)) &&
        report.remote_damage.size() < health::StorageReport::kMaxListed)
      report.remote_damage.push_back(
          {object.topic,
           object.partition,
           object.first_offset,
           object.last_offset,
           std::string(object.only_indexes ? health::kRemoteIndexes : health::kRemoteRecords),
           {},
           object.key,
           object.cause});
  return report;
}

void list_controllers(const ClusterImage& image, const StoragePeers::Targets& peers,
                      health::StorageReport& report) {
  for (const auto& [id, target] : peers)
    if (!image.broker(id)) report.controllers.push_back(id.value);
  image.controllers().for_each([&](BrokerId id, const ControllerRegistration& controller) {
    if (!runs_moldau(controller.features)) report.older_controllers.push_back(id.value);
  });
}

void list_if_full(const io::DiskReserve& disk, health::StorageReport& report) {
  if (disk.is_full())
    report.full_disks.push_back({disk.directory(), disk.space().usable_bytes, disk.reserve_bytes()});
}

using ReportedHolds = std::vector<health::ReportedHold>;

ReportedHolds holds_of(PartitionLane& lane, const std::string& topic) {
  ReportedHolds holds;
  lane.for_each([&](const std::shared_ptr<Partition>& partition) {
    const Partition::Identity& name = partition->identity();
    if (partition->leads() && partition->has_log() && (topic.empty() || topic == name.topic))
      holds.push_back(
          {name.topic, name.id.partition.value, std::string(partition->maintenance().oldest_hold())});
  });
  return holds;
}

}  // namespace

StorageService::StorageService(Parts parts, const config::BrokerValues& values)
    : parts_(std::move(parts)),
      home_(parts_.runtime.control_lane()),
      logs_(hosted_scrub(home_, parts_.partitions, ScrubbedTier::kLocal)),
      remote_logs_(hosted_scrub(home_, parts_.partitions, ScrubbedTier::kRemote)),
      scrubber_({parts_.runtime, parts_.metadata, logs_.get(), parts_.metadata_log_dir, remote_logs_.get()},
                scrub_options(values)),
      peers_(home_, parts_.peers),
      cleanup_paused_(config::is_cleanup_paused(values)),
      unavailable_(Error{ErrorCode::kBrokerNotAvailable, "the node is starting"}) {}

void StorageService::start() {
  unavailable_.reset();
  scrubber_.start();
}

void StorageService::stop() {
  unavailable_ = Error{ErrorCode::kBrokerNotAvailable, "the node is shutting down"};
  lifetime_.end();
  lane_timeout_.cancel();
  scrubber_.stop();
  peers_.close();
  fail_samples(*unavailable_);
  for (auto& [key, done] : std::exchange(requests_, {})) done(std::unexpected(*unavailable_));
}

void StorageService::reconfigure(const config::BrokerValues& values) {
  scrubber_.set_options(scrub_options(values));
  cleanup_paused_ = config::is_cleanup_paused(values);
}

void StorageService::add_metrics(metrics::Registry& registry) {
  registry.add_async([this](const metrics::Scrape& /*scrape*/, const metrics::Reply& reply) {
    sample([reply](const Result<StorageSample>& sampled) {
      if (!sampled) return reply(nullptr);
      reply([copy = *sampled](metrics::PrometheusText& out) { write_storage_metrics(out, copy); });
    });
  });
}

void StorageService::handle(io::Lane& from, ports::StorageRequest request, Done done) {
  Done reply = [&from, done = std::move(done)](Result<std::string> json) mutable {
    from.post([done = std::move(done), json = std::move(json)]() mutable { done(std::move(json)); });
  };
  home_.run([this, request = std::move(request), reply = std::move(reply)]() mutable {
    if (unavailable_) return reply(std::unexpected(*unavailable_));
    if (requests_.size() == kMaxRequests)
      return reply(fail(ErrorCode::kThrottlingQuotaExceeded, "too many storage requests wait"));
    const uint64_t key = next_request_++;
    requests_[key] = std::move(reply);
    execute(request, lifetime_.guard([this, key](const Result<health::StorageReport>& report) {
      auto waiting = requests_.extract(key);
      if (!report) return waiting.mapped()(std::unexpected(report.error()));
      waiting.mapped()(report->to_json());
    }));
  });
}

void StorageService::survey(std::function<void(health::StorageReports)> done) {
  if (unavailable_) return done({});
  struct Round {
    health::StorageReports reports;
    size_t missing = 0;
    std::function<void(health::StorageReports)> done;
  };
  const StoragePeers::Targets targets = peers_.targets(*parts_.image());
  const auto round = std::make_shared<Round>(Round{{}, targets.size() + 1, std::move(done)});
  const auto collect = [&round](BrokerId node) {
    return [round, node](Result<health::StorageReport> report) {
      if (auto known = health::report_or_stall(std::move(report)))
        round->reports[node.value] = *std::move(known);
      if (--round->missing == 0) round->done(std::move(round->reports));
    };
  };
  for (const auto& [id, target] : targets) peers_.send(target, {}, collect(id));
  describe({}, collect(parts_.peers.self));
}

void StorageService::execute(const ports::StorageRequest& request, OnReport done) {
  if (request.controller != kNoBroker) {
    const auto image = parts_.image();
    const StoragePeers::Targets targets = peers_.targets(*image);
    const auto target = targets.find(request.controller);
    if (target == targets.end() || image->broker(request.controller))
      return done(
          fail(ErrorCode::kBrokerIdNotRegistered, "it is not among the controllers that look for damage"));
    return peers_.send(target->second, request, std::move(done));
  }
  if (request.action == StorageAction::kRestore) {
    if (!parts_.partitions) return done(fail(ErrorCode::kInvalidRequest, "it is not a broker"));
    return start_restored_logs(home_, *parts_.partitions, *parts_.image(), request.restored_logs,
                               [done = std::move(done)](const Status& started) mutable {
                                 if (!started) return done(std::unexpected(started.error()));
                                 done(health::StorageReport());
                               });
  }
  if (request.action == StorageAction::kDescribeHolds) return describe_holds(request.topic, std::move(done));
  if (request.action == StorageAction::kSkip) return skip(request, std::move(done));
  if (request.action == StorageAction::kCancelScrub) scrubber_.cancel_request();
  if (request.action == StorageAction::kScrub || request.action == StorageAction::kScrubRemote) {
    const auto tier = request.action == StorageAction::kScrub ? ScrubbedTier::kLocal : ScrubbedTier::kRemote;
    if (const Status begun = scrubber_.request(request.topic, request.bytes_per_second, tier); !begun)
      return done(std::unexpected(begun.error()));
  }
  describe(request, std::move(done));
}

void StorageService::skip(const ports::StorageRequest& request, OnReport done) {
  const auto image = parts_.image();
  const Uuid* topic_id = image->topic_ids().find(request.topic);
  if (!topic_id || !parts_.partitions || !image->partition({*topic_id, request.partition}))
    return done(fail(ErrorCode::kUnknownTopicOrPartition, "it does not know the partition"));
  const TopicPartition id{*topic_id, request.partition};
  auto at_home = lifetime_.guard([this, request, done = std::move(done)](const Status& skipped) mutable {
    if (!skipped) return done(std::unexpected(skipped.error()));
    describe(request, std::move(done));
  });
  LogOwner::Done reply = [&home = home_, at_home = std::move(at_home)](Status skipped) mutable {
    home.post([at_home = std::move(at_home), skipped = std::move(skipped)]() mutable { at_home(skipped); });
  };
  PartitionLane& lane = parts_.partitions->lane(parts_.partitions->lane_of(id));
  lane.lane().run([&lane, id, request, reply = std::move(reply)]() mutable {
    const std::shared_ptr<Partition> partition = lane.find(id);
    if (!partition)
      return reply(fail(lane.error_of_missing(id), "it has no online replica of the partition"));
    partition->damage().skip(request.first, request.last, request.force, std::move(reply));
  });
}

// The progress is read first, so that the report of a finished scrub has all that the scrub has found.
void StorageService::describe(const ports::StorageRequest& request, OnReport done) {
  sample([this, request, pass = scrubber_.requested(),
          done = std::move(done)](const Result<StorageSample>& sampled) mutable {
    const std::string stall = stall_ ? stall_() : "";
    if (!sampled)
      return done(
          std::unexpected(stall.empty() ? sampled.error() : Error{ErrorCode::kKafkaStorageError, stall}));
    health::StorageReport report = storage_report_of(*sampled, request);
    report.stall = stall;
    if (degraded_) report.degraded = degraded_();
    report.scrub = {pass.id,          pass.finished,         pass.logs,     pass.total_logs,   pass.bytes,
                    pass.total_bytes, pass.damaged_segments, pass.failures, pass.first_failure};
    const auto image = parts_.image();
    list_controllers(*image, peers_.targets(*image), report);
    if (stuck_dead_letters_) report.stuck_dead_letters = stuck_dead_letters_();
    if (stalled_mirrors_) report.stalled_mirrors = stalled_mirrors_();
    if (stalled_queues_) report.stalled_queues = stalled_queues_();
    if (registry_problems_) report.registry_problems = registry_problems_();
    if (stuck_replicas_) report.stuck_replicas = stuck_replicas_();
    report.cleanup_paused = parts_.partitions && cleanup_paused_;
    if (disks_)
      for (const io::DiskReserve* disk : disks_()) list_if_full(*disk, report);
    done(std::move(report));
  });
}

void StorageService::describe_holds(const std::string& topic, OnReport done) {
  if (!parts_.partitions) return done(fail(ErrorCode::kInvalidRequest, "it is not a broker"));
  // A sample fails if a lane is stalled, so that no requests pile up there.
  sample([this, topic = topic, done = std::move(done)](const Result<StorageSample>& sampled) mutable {
    if (!sampled) return done(std::unexpected(sampled.error()));
    io::gather<ReportedHolds>(
        home_, lanes_of(*parts_.partitions),
        [partitions = parts_.partitions, topic](size_t lane, const auto& reply) {
          reply(holds_of(partitions->lane(lane), topic));
        },
        [done = std::move(done)](const std::vector<ReportedHolds>& lanes) mutable {
          health::StorageReport report;
          for (const ReportedHolds& lane : lanes)
            report.holds.insert(report.holds.end(), lane.begin(), lane.end());
          done(std::move(report));
        });
  });
}

void StorageService::sample(OnSample done) {
  if (unavailable_) return done(std::unexpected(*unavailable_));
  if (lane_is_overdue_) return done(std::unexpected(storage_lane_is_stalled()));
  next_sample_.push_back(std::move(done));
  begin_sample();
}

void StorageService::begin_sample() {
  if (!sampling_.empty() || next_sample_.empty()) return;
  sampling_ = std::exchange(next_sample_, {});
  lane_timeout_ = home_.after(kLaneTimeout, [this] {
    lane_is_overdue_ = true;
    fail_samples(storage_lane_is_stalled());
  });
  Partitions* partitions = parts_.partitions;
  io::gather<ports::DamageSample>(
      home_, partitions ? lanes_of(*partitions) : std::vector<io::Lane*>(),
      [partitions](size_t lane, const auto& reply) { reply(sample_damage(partitions->lane(lane))); },
      lifetime_.guard([this](std::vector<ports::DamageSample> lanes) { add_tier(merge(std::move(lanes))); }));
}

void StorageService::add_tier(StorageSample sample) {
  if (!tier_) return end_sample(std::move(sample));
  tier_([this, &home = home_, watch = lifetime_.watch(),
         sample = std::move(sample)](ports::TierStatus status) mutable {
    sample.tier = std::make_shared<const ports::TierStatus>(std::move(status));
    home.post([this, watch, sample = std::move(sample)]() mutable {
      if (watch.alive()) end_sample(std::move(sample));
    });
  });
}

void StorageService::end_sample(const Result<StorageSample>& sample) {
  lane_timeout_.cancel();
  if (std::exchange(lane_is_overdue_, false)) return;
  for (OnSample& done : std::exchange(sampling_, {})) done(sample);
  begin_sample();
}

StorageSample StorageService::merge(std::vector<ports::DamageSample> parts) const {
  StorageSample all{parts_.metadata.damage(), {}, scrubber_.totals(), scrubber_.completed_ms()};
  for (ports::DamageSample& part : parts) {
    std::ranges::move(part.ranges, std::back_inserter(all.damage.ranges));
    all.damage.found += part.found;
    all.damage.repaired += part.repaired;
    all.damage.skipped += part.skipped;
    all.damage.repair_bytes += part.repair_bytes;
  }
  std::ranges::sort(all.damage.ranges, [](const ports::Damage& a, const ports::Damage& b) {
    return std::tie(b.state, a.topic, a.partition, a.first) <
           std::tie(a.state, b.topic, b.partition, b.first);
  });
  if (parts_.unknown_logs) all.unknown_logs = parts_.unknown_logs->unknown_logs();
  std::ranges::sort(all.unknown_logs, std::greater(), &ports::UnknownLog::bytes);
  return all;
}

void StorageService::fail_samples(const Error& error) {
  for (auto* waiting : {&sampling_, &next_sample_})
    for (OnSample& done : std::exchange(*waiting, {})) done(std::unexpected(error));
}

}  // namespace moldau::admin
