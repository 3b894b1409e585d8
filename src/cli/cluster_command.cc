#include <CLI/CLI.hpp>
#include <algorithm>
#include <map>

#include "cli/commands.h"
#include "operations/admin/disk_space.h"
#include "operations/admin/overview.h"
#include "operations/admin/text_reports.h"
#include "operations/operate/quorum.h"

namespace moldau::cli {
namespace {

// Without a word of the quorum nobody is named as the controller, and the command fails once it has printed the rest.
Result<Reply<protocol::DescribeClusterResponse>> ask_for_brokers(Session& session) {
  Cluster& cluster = session.cluster;
  TRY_ASSIGN(auto reply, describe_cluster(cluster, "the cluster"));
  // A cluster that doesn't serve the question has ZooKeeper, and its brokers name the real controller.
  if (const auto leader = quorum_leader(cluster)) {
    reply.message.controller_id = *leader;
  } else if (const Error& why = leader.error(); why.code != ErrorCode::kUnsupportedVersion) {
    reply.message.controller_id = kNoBroker.value;
    const std::string hint =
        is_retriable(why.code)
            ? " (does a majority of the controllers run, connected and with their metadata logs?)"
            : "";
    session.failed({why.code, "no active controller is known" + hint + ": " + why.message});
  }
  return reply;
}

Table brokers_table(const protocol::DescribeClusterResponse& answer, const PartitionTotals& health) {
  Table table{"brokers", {"id", "host", "port", "rack", "controller", "fenced", "leaders", "replicas"}, {}};
  const auto count = [](const std::map<BrokerId, int64_t>& counts, int32_t id) {
    const auto at = counts.find(BrokerId(id));
    return at == counts.end() ? int64_t{0} : at->second;
  };
  for (const auto& broker : answer.brokers) {
    table.rows.push_back({broker.broker_id, broker.host, broker.port, Cell(broker.rack),
                          broker.broker_id == answer.controller_id, broker.is_fenced,
                          count(health.leaders, broker.broker_id), count(health.replicas, broker.broker_id)});
  }
  return table;
}

Table log_dirs_table(Cluster& cluster) {
  Table table{"log_dirs", {"broker", "path", "online", "total_bytes", "free_bytes"}, {}};
  for (const auto& [broker, dirs] : describe_disk_space(cluster, cluster.short_timeout()))
    for (const LogDirSpace& dir : dirs)
      table.rows.push_back(
          {broker.value, dir.path, dir.online, size_cell(dir.total_bytes), size_cell(dir.free_bytes)});
  return table;
}

Status brokers(Session& session) {
  TRY_ASSIGN(const auto answer, ask_for_brokers(session));
  TRY_ASSIGN(const PartitionTotals health, count_partitions(session.cluster));
  Table table = brokers_table(answer.message, health);
  const auto versions =
      request_broker_texts(session.cluster, ReportKind::kVersion, session.cluster.short_timeout());
  table.columns.emplace_back("version");
  for (size_t i = 0; i < table.rows.size(); ++i) {
    const auto at = versions.find(BrokerId(answer->brokers[i].broker_id));
    table.rows[i].push_back(at != versions.end() && at->second ? Cell(*at->second) : Cell());
    if (at != versions.end() && !at->second && at->second.error().code == ErrorCode::kBrokerNotAvailable)
      session.warn(fmt::format("broker {} does not respond, so its version is missing", at->first.value));
  }
  print(session.out, session.format, table);
  return {};
}

Status describe(Session& session) {
  TRY_ASSIGN(const auto answer, ask_for_brokers(session));
  TRY_ASSIGN(const PartitionTotals health, count_partitions(session.cluster));
  TRY_ASSIGN(const io::Endpoint at, session.cluster.reachable());
  TRY_ASSIGN(const BrokerVersions* versions, session.cluster.versions_of(at));
  Cell under_replicated(health.under_replicated);
  if (health.lacking_only_placeholders > 0)
    under_replicated.text +=
        fmt::format(" ({} only because of placeholders)", health.lacking_only_placeholders);
  Description d;
  d.fields = {{"cluster_id", answer->cluster_id},
              {"controller", answer->controller_id < 0 ? Cell() : Cell(answer->controller_id)},
              {"topics", health.topics},
              {"partitions", health.partitions},
              {"under_replicated_partitions", under_replicated},
              {"partitions_without_leader", health.without_leader},
              {"placeholders", placeholders_cell(health.placeholders)}};
  d.tables.push_back(brokers_table(answer.message, health));
  Table features{"features", {"feature", "level", "supported_from", "supported_to"}, {}};
  for (const auto& supported : (*versions)->supported_features) {
    const auto& finalized = (*versions)->finalized_features;
    const auto level = std::ranges::find(finalized, supported.name,
                                         &protocol::ApiVersionsResponse::FinalizedFeatureKey::name);
    features.rows.push_back({supported.name,
                             level == finalized.end() ? Cell(0) : Cell(int32_t{level->max_version_level}),
                             int32_t{supported.min_version}, int32_t{supported.max_version}});
  }
  std::ranges::sort(features.rows, {}, [](const std::vector<Cell>& row) { return row.front().text; });
  d.tables.push_back(std::move(features));
  d.tables.push_back(log_dirs_table(session.cluster));
  print(session.out, session.format, d);
  return {};
}

// ---- API versions

void add_versions(const protocol::ApiVersionsResponse& answer, int32_t broker, Table& table) {
  for (const auto& theirs : answer.api_keys) {
    const protocol::ApiInfo* api = protocol::find_api(theirs.api_key);
    const bool known = api && !api->versions.empty();
    const int16_t usable = known ? std::min(theirs.max_version, api->last_stable) : int16_t{-1};
    table.rows.push_back({broker, int32_t{theirs.api_key}, api ? Cell(api->name) : Cell(),
                          int32_t{theirs.min_version}, int32_t{theirs.max_version},
                          known && usable >= std::max(theirs.min_version, api->versions.first)
                              ? Cell(int32_t{usable})
                              : Cell()});
  }
}

Status api_versions(Session& session, int32_t only) {
  TRY(session.cluster.learn_brokers());
  Table table{"apis", {"broker", "key", "api", "first", "last", "usable"}, {}};
  bool found = false;
  for (const auto& [id, broker] : session.cluster.brokers()) {
    if (only >= 0 && id.value != only) continue;
    found = true;
    const auto versions = session.cluster.versions_of(broker.address);
    if (versions)
      add_versions((*versions)->message, id.value, table);
    else
      session.failed(versions.error());
  }
  if (!found)
    return fail(ErrorCode::kBrokerNotAvailable,
                "broker " + std::to_string(only) +
                    " is unknown or fenced; `moldau cluster brokers` lists the brokers");
  print(session.out, session.format, table);
  return {};
}

}  // namespace

Status list_brokers(Session& session) {
  return brokers(session);
}

void add_cluster_actions(CommandLine& line) {
  line.add("describe", "show the cluster id, controller, brokers, features, partition counts and free space",
           describe);
  line.add("brokers", "list the brokers with their versions and their numbers of leaders and replicas",
           brokers);
  auto only = std::make_shared<int32_t>(-1);
  line.add("api-versions",
           "list the API versions that brokers support, and those that this program would use",
           [only](Session& s) { return api_versions(s, *only); })
      .add_option("--broker", *only, "a broker id; default: all brokers");
}

}  // namespace moldau::cli
