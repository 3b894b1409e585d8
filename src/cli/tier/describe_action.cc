#include <fmt/format.h>

#include <CLI/CLI.hpp>

#include "cli/tier/tier_actions.h"
#include "operations/storage/storage_nodes.h"

namespace moldau::cli {
namespace {

std::vector<Cell> tiered_partition_row(const health::TieredPartition& p, int32_t leader) {
  const auto remote = [&](int64_t value) { return p.is_loaded && value >= 0 ? Cell(value) : Cell(); };
  return {p.topic,
          p.partition,
          leader,
          p.log_start,
          p.local_start,
          remote(p.last_tiered),
          p.log_end,
          p.local_bytes,
          remote(p.remote_bytes),
          remote(p.remote_segments),
          remote(p.lag_bytes),
          remote(p.lag_segments)};
}

Status describe_tier(Session& session, const std::string& topic) {
  StorageNodes nodes(session.cluster, session.cluster.timeout());
  TRY_ASSIGN(const health::StorageReports all, nodes.select(std::nullopt, topic, session.skipper()));
  std::set<int32_t> brokers;
  for (const auto& [id, report] : all)
    if (report.tier.enabled) brokers.insert(id);
  if (brokers.empty())
    return invalid_config(
        "no Moldau broker has tiered storage; set remote.log.storage.system.enable=true and a store");
  Table partitions{"partitions",
                   {"topic", "partition", "leader", "start", "local_start", "last_tiered", "end",
                    "local_bytes", "remote_bytes", "remote_segments", "lag_bytes", "lag_segments"},
                   {}};
  Table problems{"problems", {"node", "kind", "message"}, {}};
  std::map<std::pair<std::string, int32_t>, std::vector<Cell>> rows;
  for (const auto& [id, report] : nodes.ask(brokers, storage_query(StorageAction::kDescribeTier, topic))) {
    if (!report) {
      session.failed(report.error());
      continue;
    }
    for (const health::TieredPartition& p : report->tier.partitions)
      rows[{p.topic, p.partition}] = tiered_partition_row(p, id);
    for (const health::TierProblem& problem : report->tier.problems)
      problems.rows.push_back({id, problem.kind, problem.message});
  }
  for (auto& [partition, row] : rows) partitions.rows.push_back(std::move(row));
  if (!problems.rows.empty()) session.exit_code = kRefused;
  print(session.out, session.format, Description{{}, {std::move(partitions), std::move(problems)}});
  if (rows.empty())
    session.warn(fmt::format("no Moldau broker leads a partition {}with remote.storage.enable=true",
                             topic.empty() ? "" : "of this topic "));
  return {};
}

}  // namespace

void add_tier_describe(CommandLine& line) {
  auto topic = std::make_shared<std::string>();
  line.add("describe", "show local and remote bytes and the upload lag; exit code 1 if there is a problem",
           [topic](Session& s) { return describe_tier(s, *topic); })
      .add_option("TOPIC", *topic, "only this topic; default: all tiered topics");
}

}  // namespace moldau::cli
