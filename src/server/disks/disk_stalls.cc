#include "server/disks/disk_stalls.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "io/stall_watch.h"
#include "metadata/degraded_deadline.h"

namespace moldau::server {
namespace {

constexpr Duration kStallTick = std::chrono::seconds(1);
constexpr Duration kUntilOthersKnow = std::chrono::milliseconds(200);  // of a change that this node has seen
constexpr Duration kUntilAllHaveMoved = std::chrono::seconds(2);       // clients may have come back meanwhile

}  // namespace

void DiskStalls::Wait::tick(bool waits, int64_t progress) {
  lasts = waits && was_waiting && progress == seen_progress ? lasts + kStallTick : Duration(0);
  was_waiting = waits;
  seen_progress = progress;
}

void DiskStalls::start() {
  for (const auto& reserve : runtime_.files().reserves()) disks_.push_back({reserve});
  if (const io::StallWatch* watch = runtime_.stall_watch()) lanes_.resize(watch->lanes());
  tick();
}

void DiskStalls::ignore(const std::string& directory) {
  std::erase_if(disks_, [&](const Disk& disk) { return disk.reserve->directory() == directory; });
}

void DiskStalls::set_checking(const io::DiskReserve& reserve, bool checking) {
  for (Disk& disk : disks_)
    if (disk.reserve.get() == &reserve)
      disk.checking_since = checking ? runtime_.clock().now() : Instant::max();
}

void DiskStalls::tick() {
  const Instant late = runtime_.clock().now() - kStallTick / 4;
  for (Disk& disk : disks_)
    disk.wait.tick(disk.reserve->has_open_call() || disk.checking_since < late, disk.reserve->ended_syncs());
  const io::StallWatch* watch = runtime_.stall_watch();
  for (size_t i = 0; i < lanes_.size(); ++i) lanes_[i].tick(watch->is_stalled(i), watch->stalls(i));
  timer_ = runtime_.control_lane().after(kStallTick, [this] { tick(); });
  if (std::exchange(has_stall_, longest() > Duration(0)) || has_stall_)
    for (const auto& listener : listeners_) listener();
}

void DiskStalls::on_leaders_moved() {
  hang_up_ = runtime_.control_lane().after(kUntilOthersKnow, [this] {
    hang_up();
    hang_up_ = runtime_.control_lane().after(kUntilAllHaveMoved, [this] { hang_up(); });
  });
}

void DiskStalls::hang_up() {
  if (longest() < degraded_deadline() / 2 || !runtime_.stall_watch()) return;
  runtime_.logger().warn(
      "server", "closing all client connections, because their requests may wait for a stalled disk");
  runtime_.stall_watch()->hang_up();
}

Duration DiskStalls::longest() const {
  Duration longest = longest_of_lanes();
  for (const Disk& disk : disks_) longest = std::max(longest, disk.wait.lasts);
  return longest;
}

Duration DiskStalls::longest_of_lanes() const {
  Duration longest{};
  for (const Wait& lane : lanes_)
    if (lane.was_waiting) longest = std::max(longest, lane.lasts + io::StallWatch::kStalledAfter);
  return longest;
}

std::set<std::string> DiskStalls::directories() const {
  std::set<std::string> stalled;
  if (longest() < degraded_deadline() / 2) return stalled;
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
  if (longest() < degraded_deadline()) return {};
  const auto worst = std::ranges::max_element(disks_, {}, [](const Disk& disk) { return disk.wait.lasts; });
  const bool is_known = worst != disks_.end() && worst->wait.lasts > Duration(0);
  return fmt::format("{} has not responded for {} s",
                     is_known ? "the disk of " + worst->reserve->directory() : "a disk",
                     to_ms(longest()) / 1000);
}

}  // namespace moldau::server
