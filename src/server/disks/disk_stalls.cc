#include "server/disks/disk_stalls.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "io/stall_watch.h"
#include "metadata/degraded_deadline.h"

namespace moldau::server {
namespace {

constexpr Duration kStallTick = std::chrono::seconds(1);
constexpr Duration kFineStallTick =
    kStallTick / 4;  // while a disk is in use, and until a stall has had its verdict
// The first is for the others to learn of a change that this node has seen. Clients may come back until they have learnt it too.
constexpr std::array kMsBeforeHangUps{200, 500, 1500};

}  // namespace

bool DiskStalls::Wait::tick(bool waits, int64_t progress, Duration elapsed) {
  const bool has_progress = std::exchange(seen_progress, progress) != progress;
  lasts = waits && was_waiting && !has_progress ? lasts + elapsed : Duration(0);
  was_waiting = waits;
  return waits || has_progress;
}

void DiskStalls::start() {
  for (const auto& reserve : runtime_.files().reserves()) disks_.push_back({reserve});
  if (const io::StallWatch* watch = runtime_.stall_watch()) lanes_.resize(watch->lanes());
  tick({});
}

void DiskStalls::ignore(const std::string& directory) {
  std::erase_if(disks_, [&](const Disk& disk) { return disk.reserve->directory() == directory; });
}

void DiskStalls::set_checking(const io::DiskReserve& reserve, bool checking) {
  for (Disk& disk : disks_)
    if (disk.reserve.get() == &reserve)
      disk.checking_since = checking ? runtime_.clock().now() : Instant::max();
}

void DiskStalls::tick(Duration elapsed) {
  const Instant late = runtime_.clock().now() - kFineStallTick;
  const io::StallWatch* watch = runtime_.stall_watch();
  bool is_in_use = watch && watch->sees_calls();
  for (Disk& disk : disks_)
    is_in_use |= disk.wait.tick(disk.reserve->has_open_call() || disk.checking_since < late,
                                disk.reserve->ended_syncs(), elapsed);
  for (size_t i = 0; i < lanes_.size(); ++i) lanes_[i].tick(watch->is_stalled(i), watch->stalls(i), elapsed);
  const Duration next = is_in_use && longest() < degraded_deadline() ? kFineStallTick : kStallTick;
  timer_ = runtime_.control_lane().after(next, [this, next] { tick(next); });
  if (std::exchange(has_stall_, longest() > Duration(0)) || has_stall_)
    for (const auto& listener : listeners_) listener();
}

void DiskStalls::hang_up_later(size_t round) {
  if (round == kMsBeforeHangUps.size()) return;
  hang_up_ = runtime_.control_lane().after(from_ms(kMsBeforeHangUps.at(round)), [this, round] {
    hang_up();
    hang_up_later(round + 1);
  });
}

void DiskStalls::hang_up() {
  if (longest() < disk_deadline(holds_requests()) / 2 || !runtime_.stall_watch()) return;
  runtime_.logger().warn(
      "server", "closing all client connections, because their requests may wait for a stalled disk");
  runtime_.stall_watch()->hang_up();
}

Duration DiskStalls::longest() const {
  Duration longest = longest_of_lanes();
  for (const Disk& disk : disks_) longest = std::max(longest, disk.wait.lasts);
  return longest < kStallTick ? Duration(0) : longest;
}

bool DiskStalls::holds_requests() const {
  io::StallWatch* watch = runtime_.stall_watch();
  return longest_of_lanes() > Duration(0) || (watch && watch->lost_time().has_open_sync());
}

Duration DiskStalls::longest_of_lanes() const {
  Duration longest{};
  for (const Wait& lane : lanes_)
    if (lane.was_waiting) longest = std::max(longest, lane.lasts + io::StallWatch::kStalledAfter);
  return longest;
}

std::set<std::string> DiskStalls::directories() const {
  std::set<std::string> stalled;
  if (longest() < std::min(degraded_deadline() / 2, disk_deadline(holds_requests()) * 7 / 8)) return stalled;
  // The probes begin only with the stall. Later, a slow one of another disk must not count.
  const Duration patience = longest() <= degraded_deadline() ? kStallTick * 3 / 4 : degraded_deadline() / 2;
  for (const Disk& disk : disks_)
    if (disk.wait.lasts > patience || disk.checking_since < runtime_.clock().now() - patience)
      stalled.insert(disk.reserve->directory());
  return stalled;
}

std::set<size_t> DiskStalls::lanes() const {
  std::set<size_t> stalled;
  for (size_t i = 0; i < lanes_.size(); ++i)
    if (lanes_[i].lasts > Duration(0)) stalled.insert(i);
  return stalled;
}

std::string DiskStalls::describe() const {
  if (longest() < disk_deadline(holds_requests())) return {};
  const auto worst = std::ranges::max_element(disks_, {}, [](const Disk& disk) { return disk.wait.lasts; });
  const bool is_known = worst != disks_.end() && worst->wait.lasts > Duration(0);
  return fmt::format("{} has not responded for {} s",
                     is_known ? "the disk of " + worst->reserve->directory() : "a disk",
                     to_ms(longest()) / 1000);
}

}  // namespace moldau::server
