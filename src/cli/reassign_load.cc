#include "cli/reassign_load.h"

#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cmath>
#include <ostream>
#include <ranges>

#include "config/cluster_keys.h"
#include "config/value.h"
#include "operations/admin/configs.h"

namespace moldau::cli {
namespace {

// Such a broker looks idle, and would otherwise get the most.
void close_demoted_brokers(Session& session, ReplicaUsage& usage) {
  const std::vector<ConfigResource> defaults{{ConfigKind::kBroker, ""}};
  const auto configs =
      describe_configs(session.cluster, defaults, {std::vector<std::string_view>{kDemotedBrokers}});
  if (!configs || configs->front().error)
    return session.warn("cannot read the brokers' configurations, so demoted ones may get replicas");
  for (const ConfigEntry& entry : configs->front().entries) {
    const std::string ids = entry.value.value_or("");
    for (const std::string_view id : config::split_list(ids))
      if (usage.disks.erase(static_cast<int32_t>(config::parse_integer(id).value_or(-1))) > 0)
        session.warn(fmt::format("broker {} gets no replicas, because of {}", id, entry.name));
  }
}

}  // namespace

PlacementGoal LoadOptions::goal() const {
  return {.counts = measures.empty(),
          .size = std::ranges::count(measures, "size") > 0,
          .traffic = std::ranges::count(measures, "traffic") > 0};
}

void add_load_options(CLI::App& app, LoadOptions& options) {
  app.add_option("--by", options.measures, "balance bytes instead of counts: size, traffic, or size,traffic")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->check(CLI::IsMember({"size", "traffic"}))
      ->needs("--balance");
  add_seconds_option(app, "--sample", options.sample_s, 1,
                     "how long to measure the traffic: seconds, or as in 5m")
      ->needs("--by");
  app.add_option("--max-disk-percent", options.max_disk_percent, "with --by: fill no disk beyond this")
      ->check(CLI::Range(1, 100))
      ->capture_default_str()
      ->needs("--by");
}

LoadSamples measure_load(Session& session, const LoadOptions& options) {
  Cluster& cluster = session.cluster;
  const bool with_traffic = options.goal().traffic;
  const auto read = [&] {
    return read_replica_usage(cluster, options.measures.empty() ? cluster.short_timeout() : cluster.timeout(),
                              {.topics = std::nullopt, .report_traffic = with_traffic});
  };
  const Instant began = cluster.wire().now();
  LoadSamples samples{.now = read()};
  if (with_traffic) {
    session.warn(fmt::format("measuring the traffic for {} s", options.sample_s));
    cluster.wire().pause(from_seconds(options.sample_s));
    samples.seconds = static_cast<double>(to_ms(cluster.wire().now() - began)) / 1000;
    samples.before = std::exchange(samples.now, read());
  }
  if (!options.measures.empty()) close_demoted_brokers(session, samples.now);
  if (samples.lacks_counters())
    session.warn(
        "some brokers run Apache Kafka or an older Moldau; only the growth of their logs counts as traffic");
  return samples;
}

void print_cost(Session& session, const PlanCost& cost, const PlacementGoal& goal) {
  const auto bytes = [&](double value) {
    return cost.unknown > 0 && value == 0 ? Cell() : size_cell(std::llround(value));
  };
  const auto change = [](const Cell& from, const Cell& to, std::string_view unit = "") {
    return from.text == to.text ? fmt::format("{}{}", from.text, unit)
                                : fmt::format("{0}{2} -> {1}{2}", from.text, to.text, unit);
  };
  Table table{"brokers", {"broker", "replicas", "preferred_leaders", "size"}, {}};
  if (goal.traffic) table.columns.emplace_back("traffic");
  for (const auto& [id, loads] : cost.brokers) {
    const auto& [before, after] = loads;
    table.rows.push_back({id, change(before.replicas, after.replicas), change(before.leaders, after.leaders),
                          change(bytes(before.bytes), bytes(after.bytes))});
    if (goal.traffic)
      table.rows.back().emplace_back(change(bytes(before.traffic), bytes(after.traffic), "/s"));
  }
  session.out << '\n';
  print(session.out, Format::kTable, table);
  session.out << fmt::format("\nThe plan copies {} replica(s), {}{}, and changes {} preferred leader(s).\n",
                             cost.moved.replicas, cost.unknown > 0 ? "at least " : "",
                             size_cell(std::llround(cost.moved.bytes)).text, cost.moved.leaders);
  if (cost.unknown > 0)
    session.out << fmt::format("The sizes of {} partition(s) are unknown.\n", cost.unknown);
}

void warn_if_uneven(Session& session, const PlanCost& cost, const MoveWish& wish) {
  const auto check = [&](std::string_view name, double PlanCost::Carried::*measure, double negligible) {
    std::map<int32_t, double> loads;
    double total = 0;
    for (const auto& [id, carried] : cost.brokers)
      if (may_use(wish, id) && session.cluster.brokers().contains(BrokerId(id)))
        total += loads[id] = carried.second.*measure;
    if (loads.empty()) return;
    const auto [least, most] = std::ranges::minmax(std::views::values(loads));
    if (most - least < negligible) return;
    std::vector<int32_t> uneven;
    for (const auto& [id, load] : loads)
      if (std::abs(load * static_cast<double>(loads.size()) - total) > kLoadTolerance * total)
        uneven.push_back(id);
    if (!uneven.empty())
      session.warn(fmt::format(
          "the {} of broker(s) {} stays more than {:.0f} % from the mean. Large or excluded partitions, "
          "racks and --max-disk-percent limit the plan",
          name, fmt::join(uneven, ", "), 100 * kLoadTolerance));
  };
  if (wish.goal.size) check("size", &PlanCost::Carried::bytes, kNegligibleBytes);
  if (wish.goal.traffic) check("traffic", &PlanCost::Carried::traffic, kNegligibleTraffic);
}

}  // namespace moldau::cli
