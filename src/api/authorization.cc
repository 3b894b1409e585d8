#include "api/authorization.h"

#include <fmt/format.h>

#include <utility>

#include <numeric>
#include "base/assert.h"

namespace moldau::api {

Authorization::Authorization(io::Runtime& runtime, authorizer::Configuration options)
    : runtime_(runtime),
      early_start_listeners_(std::move(options.early_start_listeners)),
      newest_(std::move(options.rules)),
      slots_(runtime.all_lanes().size(), Slot{authorizer::DecisionCache(newest_)}) {}

void Authorization::load(const authorizer::Authorizer::Acls& acls) {
  ASSERT(runtime_.control_lane().inside());
  if (newest_.has(acls)) return;
  if (!newest_.is_loaded()) runtime_.logger().info("authorizer", fmt::format("loaded {} ACLs", acls.size()));
  newest_.load(acls);
  for (io::Lane* lane : runtime_.all_lanes())
    lane->run([&to = slot(*lane), copy = newest_]() mutable { to.decisions.replace(std::move(copy)); });
}

bool Authorization::count_denial(io::Lane& lane) {
  Slot& own = slot(lane);
  ++own.denials;
  if (!runtime_.logger().enabled(io::Level::kInfo, "authorizer")) return false;
  if (const Instant now = lane.clock().now(); now >= own.second_ends) {
    own.second_ends = now + std::chrono::seconds(1);
    own.lines_left = kAuditLinesPerSecond;
  }
  if (own.lines_left == 0) {
    ++own.unlogged;
    return false;
  }
  --own.lines_left;
  return true;
}

void Authorization::write_audit(const io::Lane& lane, std::string line) {
  if (const uint64_t unlogged = std::exchange(slot(lane).unlogged, 0); unlogged > 0)
    line += fmt::format(" [{} earlier denials were not logged]", unlogged);
  runtime_.logger().info("authorizer", line);
}

void add_authorization_metrics(metrics::Registry& registry, std::function<const Authorization*()> find) {
  registry.add_per_lane(
      registry.runtime().all_lanes(),
      [find = std::move(find)](size_t lane) { return find() ? find()->denials(lane) : 0; },
      [](metrics::PrometheusText& out, const metrics::Scrape&, std::span<const uint64_t> denials) {
        out.counter("moldau_authorization_denials_total", "operations that the authorizer denied",
                    std::reduce(denials.begin(), denials.end()));
      });
}

}  // namespace moldau::api
