#include "controller/state/stall_reports.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>

#include "metadata/degraded_deadline.h"

namespace moldau {
namespace {

constexpr int64_t kMinStalls = 3;
constexpr int64_t kTimesAsMuch = 5;

// With the usual deadline of 5 s, these are 30 s and 1 s.
Duration stall_window() {
  return 6 * degraded_deadline();
}
int64_t min_lost_ms() {
  return to_ms(degraded_deadline()) / 5;
}

double in_seconds(int64_t ms) {
  return static_cast<double>(ms) / 1000;
}

}  // namespace

StallReports::Totals StallReports::Totals::since(const Totals& earlier) const {
  return {at,
          watched_ms - earlier.watched_ms,
          stalls - earlier.stalls,
          paused_ms - earlier.paused_ms,
          append_ms - earlier.append_ms,
          sync_ms - earlier.sync_ms};
}

const StallReports::Totals& StallReports::Broker::as_of(Instant when) const {
  const auto later = std::ranges::upper_bound(reports, when, {}, &Totals::at);
  return later == reports.begin() ? *later : *std::prev(later);
}

// Its stalls are a deadline apart, and the last one is recent.
bool StallReports::Broker::keeps_stalling() const {
  if (lately().stalls < kMinStalls || lately().lost_ms() < min_lost_ms()) return false;
  const Instant first = std::ranges::upper_bound(reports, reports.front().stalls, {}, &Totals::stalls)->at;
  const Instant last = std::ranges::lower_bound(reports, reports.back().stalls, {}, &Totals::stalls)->at;
  return last - first >= degraded_deadline() && reports.back().at - last < 2 * degraded_deadline();
}

void StallReports::add(const protocol::BrokerHeartbeatRequest& heartbeat, Instant now) {
  Broker& broker = brokers_[BrokerId(heartbeat.broker_id)];
  // A broker that starts, or stops, sends no totals. They also fall if an earlier heartbeat arrives late.
  if (broker.reports.empty() || broker.epoch != heartbeat.broker_epoch ||
      heartbeat.stalls < broker.reports.back().stalls || broker.reports.back().watched_ms == 0)
    broker = {heartbeat.broker_epoch, {}};
  broker.reports.push_back({now, heartbeat.watched_ms, heartbeat.stalls, heartbeat.paused_ms,
                            heartbeat.slow_append_ms, heartbeat.slow_sync_ms});
  while (broker.reports.front().at < now - stall_window()) broker.reports.pop_front();
}

std::vector<StallReports::Peer> StallReports::peers_of(BrokerId id) const {
  const Broker& own = brokers_.at(id);
  const Totals& start = own.reports.front();
  std::vector<Peer> peers;
  for (const auto& [other, broker] : brokers_) {
    const Totals its = broker.reports.back().since(broker.as_of(start.at));
    if (other == id || its.at < own.reports.back().at - degraded_deadline() || its.watched_ms <= 0 ||
        its.watched_ms < own.lately().watched_ms / 2)
      continue;
    const int64_t own_ms = own.as_of(its.at).since(start).lost_ms();
    peers.push_back({its.lost_ms(), own_ms >= min_lost_ms() && own_ms / kTimesAsMuch >= its.lost_ms(),
                     broker.keeps_stalling()});
  }
  return peers;
}

std::string StallReports::why_slow(BrokerId id) const {
  const Broker& own = brokers_.at(id);
  if (!own.keeps_stalling()) return {};
  std::vector<Peer> peers = peers_of(id);
  if (2 * std::ranges::count_if(peers, &Peer::is_far_better) <= std::ssize(peers)) return {};
  std::ranges::sort(peers, {}, &Peer::lost_ms);
  const Totals lost = own.lately();
  const int64_t most_ms = std::max({lost.paused_ms, lost.append_ms, lost.sync_ms});
  const char* how = most_ms == lost.paused_ms ? "its process was paused"
                    : most_ms == lost.sync_ms ? "it waited for slow syncs"
                                              : "it waited for slow appends";
  return fmt::format("it is slow: {} for {:.1f} s of the last {} s; a typical other broker lost {:.1f} s",
                     how, in_seconds(most_ms), to_ms(lost.at - own.reports.front().at) / 1000,
                     in_seconds(peers[peers.size() / 2].lost_ms));
}

bool StallReports::are_others_as_slow(BrokerId id) const {
  const std::vector<Peer> peers = peers_of(id);
  const auto slow = std::ranges::count_if(
      peers, [](const Peer& peer) { return peer.keeps_stalling && !peer.is_far_better; });
  return slow > 0 && 2 * slow >= std::ssize(peers);
}

}  // namespace moldau
