#include "sim/whole/start_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace moldau::sim {
namespace {

void format(StartNode& node, const char* cluster, bool own_level = true) {
  node.is_formatted = true;
  node.cluster = cluster;
  node.own_level = own_level;
}

void draw_disk(StartNode& node, const std::string& mixture, Prng& prng) {
  const uint64_t dice = prng.below(100);
  if (mixture == "nothing formatted") return;
  if (mixture == "one cluster") {
    if (dice < 30)
      format(node, kOneCluster);
    else if (dice < 45)
      format(node, "");
  } else if (mixture == "two clusters") {
    if (dice < 60) format(node, dice < 30 ? kOneCluster : kOtherCluster);
  } else if (mixture == "levels") {
    if (dice < 70) format(node, kOneCluster, dice < 20);
  }
}

}  // namespace

bool StartPlan::must_start() const {
  std::set<std::string> clusters, of_voters;
  for (const StartNode& node : nodes) {
    if (!node.is_formatted || node.cluster.empty()) continue;
    clusters.insert(node.cluster);
    if (node.controller && (!dynamic || node.id == 1)) of_voters.insert(node.cluster);
  }
  return clusters.size() <= 1 && clusters == of_voters;  // one that is made up would be another one
}

std::string StartPlan::text() const {
  std::string out = mixture + (dynamic ? ", dynamic" : "") + (wipes ? ", wiped" : "") + ":";
  for (const StartNode& node : nodes) {
    out += fmt::format(" {}{}{}", node.id, node.controller ? "c" : "", node.broker ? "b" : "");
    if (node.is_formatted)
      out += fmt::format("={}{}",
                         node.cluster.empty()          ? "no-id"
                         : node.cluster == kOneCluster ? "X"
                                                       : "Y",
                         node.own_level ? "" : "@4.4");
  }
  return out;
}

StartPlan draw_start_plan(Prng& prng) {
  StartPlan plan;
  const uint64_t dice = prng.below(100);
  plan.mixture = dice < 15   ? "nothing formatted"
                 : dice < 55 ? "one cluster"
                 : dice < 80 ? "two clusters"
                             : "levels";
  plan.dynamic = plan.mixture == "one cluster" && prng.chance(25);
  const uint64_t size = prng.below(100);
  const int controllers = size < 8 ? 1 : size < 85 ? 3 : 5;
  const bool combined = prng.chance(50);
  const int others = static_cast<int>(prng.below(3));
  for (int id = 1; id <= controllers + others; ++id) {
    StartNode node{.id = id, .controller = id <= controllers};
    node.broker = !node.controller || combined;
    draw_disk(node, plan.mixture, prng);
    if (plan.dynamic && id == 1 && !node.is_formatted) format(node, prng.chance(70) ? kOneCluster : "");
    plan.nodes.push_back(std::move(node));
  }
  plan.lanes = prng.chance(70) ? 1 : 2;
  plan.faulty = std::chrono::milliseconds(prng.between(0, 12'000));
  const bool fits = !plan.dynamic && plan.mixture != "levels" && plan.must_start();
  plan.wipes = controllers > 1 && fits && prng.chance(30);
  plan.fetches_by_small_pieces = prng.chance(50);
  return plan;
}

}  // namespace moldau::sim
