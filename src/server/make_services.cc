#include "server/make_services.h"

#include "base/json/json.h"
#include "controller/status/controller_status.h"
#include "io/process/recent_lines.h"
#include "metadata/backup/node_backup.h"
#include "metadata/topic_access.h"
#include "protocol/messages/produce.h"
#include "server/options/coordinator_options.h"
#include "telemetry/driver/collector.h"

namespace moldau::server {
namespace {

admin::NodeReports::Writer backup_report(const ReportParts& parts) {
  const Quorum& quorum = parts.raft.quorum();
  NodeBackup backup{.node = parts.raft.options().node_id,
                    .cluster_id = parts.raft.cluster().own().value_or(""),
                    .image = *parts.images.shared(parts.services.runtime.control_lane()),
                    .quorum_epoch = quorum.epoch(),
                    .dynamic_quorum = quorum.is_dynamic(),
                    .voters = quorum.voters().ids()};
  return [backup = std::move(backup)] { return encode_backup(backup); };
}

admin::NodeReports::Writer lag_report(const ReportParts& parts, const ports::ReportRequest& request) {
  ASSERT(parts.broker, "only broker listeners accept requests for the lag");
  return [history = parts.broker->lag_recorder().history(),
          now = parts.services.runtime.control_lane().clock().now(), request] {
    const auto is_visible = [&](std::string_view topic) {
      return !request.topic_access || request.topic_access->describe(topic);
    };
    json::Array points;
    for (const auto& [at, lag] : history->of(request.group, is_visible))
      points.push_back(json::Object{{"age_ms", to_ms(now - at)}, {"lag", json::or_null(lag)}});
    return json::serialize(json::Object{{"points", std::move(points)}});
  };
}

Result<admin::NodeReports::Writer> controller_report(const ReportParts& parts,
                                                     const ports::ReportRequest& request) {
  if (request.kind == ReportKind::kMetadataBackup) return backup_report(parts);
  if (request.kind == ReportKind::kLagHistory) return lag_report(parts, request);
  if (request.kind == ReportKind::kVersion) return [version = parts.version] { return version; };
  if (request.kind == ReportKind::kLog) return io::recent_log_lines;
  if (!parts.controller) return fail(ErrorCode::kNotLeaderOrFollower);
  if (request.kind == ReportKind::kControllerStatus) {
    auto status = parts.controller->status();
    if (!status) return fail(ErrorCode::kNotLeaderOrFollower);
    return [status = std::move(*status), image = parts.images.shared(parts.services.runtime.control_lane())] {
      return status_json(status, *image);
    };
  }
  auto history = parts.controller->history(request.topic, request.partition);
  if (!history) return fail(ErrorCode::kNotLeaderOrFollower);
  if (!history->now && history->transitions.empty()) return fail(ErrorCode::kUnknownTopicOrPartition);
  return [history = std::move(*history)] { return history_json(history); };
}

admin::TrafficSample lane_traffic(const ReportParts& parts, size_t lane) {
  ASSERT(parts.broker, "only broker listeners accept requests for the traffic");
  const metrics::ProduceTraffic& produced = parts.broker->partitions().lane(lane).host()->traffic;
  return {
      produced.records, produced.bytes, parts.services.fetch_counters[lane].total().bytes,
      parts.clients.sample(lane).apis[static_cast<int16_t>(protocol::ProduceRequest::kApiKey)].total_time};
}

}  // namespace

std::unique_ptr<api::Services> make_services(const ServiceParts& parts, const NodeOptions& options,
                                             const std::string& cluster_id) {
  auto services = std::make_unique<api::Services>(api::Services{.node = {options.node_id, cluster_id},
                                                                .runtime = parts.runtime,
                                                                .images = parts.images,
                                                                .controller = parts.controllers.active(),
                                                                .configs = parts.configs,
                                                                .quorum = parts.quorum,
                                                                .metadata_log = parts.metadata_log,
                                                                .voting = parts.voting,
                                                                .broker = parts.broker,
                                                                .own_controller = parts.controllers.own(),
                                                                .forwarding = parts.controllers.forwarding(),
                                                                .auto_create = auto_create_options(options)});
  services->fetch_limits.max_bytes = static_cast<int32_t>(options.integer("fetch.max.bytes"));
  services->fetch_limits.max_wait = from_ms(options.integer("moldau.fetch.max.wait.ms"));
  services->fetch_limits.by_rack = !options.text("replica.selector.class").empty();
  services->unstable_api_versions = options.boolean("unstable.api.versions.enable");
  services->transactional_id_expiration_ms = options.integer("transactional.id.expiration.ms");
  services->max_described_partitions =
      static_cast<int32_t>(options.integer("max.request.partition.size.limit"));
  if (parts.broker && options.boolean("telemetry.enable"))
    services->telemetry = std::make_shared<telemetry::Collector>(
        parts.runtime, parts.images,
        telemetry::TelemetryLimits{static_cast<int32_t>(options.integer("telemetry.max.bytes")),
                                   static_cast<size_t>(options.integer("telemetry.max.series"))});
  const auto lanes = parts.runtime.lanes().size();
  const auto slots = static_cast<size_t>(options.integer("max.incremental.fetch.session.cache.slots"));
  services->fetch_counters.resize(lanes);
  services->being_created.resize(parts.runtime.all_lanes().size());
  services->held_metadata.resize(parts.runtime.all_lanes().size());
  services->early_calls.resize(parts.runtime.all_lanes().size());
  for (size_t lane = 0; lane < lanes; ++lane) {
    services->fetch_sessions.emplace_back((slots + lanes - 1) / lanes, static_cast<int>(lane),
                                          static_cast<int>(lanes));
  }
  return services;
}

std::unique_ptr<admin::NodeReports> make_reports(const ReportParts& parts, const NodeOptions& options,
                                                 admin::StorageService& storage) {
  io::Runtime& runtime = parts.services.runtime;
  return std::make_unique<admin::NodeReports>(
      runtime,
      admin::NodeReports::Sources{
          .node = options.node_id,
          .min_insync_replicas = static_cast<int32_t>(options.integer("min.insync.replicas")),
          .survey = {parts.services.quorum,
                     parts.controller_peers,
                     [&raft = parts.raft] { return raft.leader().endpoint; },
                     [&images = parts.images, &runtime] { return images.shared(runtime.control_lane()); },
                     {},
                     std::bind_front(&admin::StorageService::survey, &storage)},
          .controller =
              [parts](const ports::ReportRequest& request) { return controller_report(parts, request); },
          .traffic = [parts](size_t lane) { return lane_traffic(parts, lane); },
          .clients = [parts](size_t lane) { return parts.clients.sample_clients(lane); },
          .metrics = std::bind_front(&admin::Scraper::scrape, &parts.scraper)});
}

std::unique_ptr<admin::StorageService> make_storage_service(const ReportParts& parts,
                                                            const NodeOptions& options,
                                                            ports::MetadataScrubPort& metadata,
                                                            ports::PeersPort* broker_peers) {
  io::Runtime& runtime = parts.services.runtime;
  const auto voters = [&raft = parts.raft, &options] {
    std::map<BrokerId, io::Endpoint> found;
    for (const auto& [id, voter] : raft.quorum().voters().nodes())
      for (const VoterEndpoint& at : voter.endpoints)
        if (at.listener == options.controller_listener_names.front()) found[id] = {at.host, at.port};
    return found;
  };
  return std::make_unique<admin::StorageService>(
      admin::StorageService::Parts{
          .runtime = runtime,
          .metadata = metadata,
          .partitions = parts.broker ? &parts.broker->partitions() : nullptr,
          .unknown_logs = parts.broker ? &parts.broker->unknown_logs() : nullptr,
          .metadata_log_dir = options.metadata_log_dir,
          .image = [&images = parts.images, &runtime] { return images.shared(runtime.control_lane()); },
          .peers = {options.node_id, parts.controller_peers, broker_peers, options.inter_broker_listener_name,
                    voters}},
      config::BrokerValues{options.given});
}

}  // namespace moldau::server
