#include "sim/victim/victim_faults.h"

#include <fmt/format.h>

#include <utility>

#include "sim/invariants/allowances.h"

namespace moldau::sim {
namespace {

constexpr WallMs kWeekMs = WallMs{7} * 24 * 3600 * 1000;

// The kind is the name without offsets, tokens and times, so that a new kind of file needs no change here.
std::string kind_of_file(const std::string& path) {
  const std::string name = path.substr(path.rfind('/') + 1);
  const size_t digit = name.find_first_of("0123456789"), dot = name.rfind('.');
  std::string kind = digit == std::string::npos ? name
                     : dot == std::string::npos ? name.substr(0, digit)
                                                : name.substr(dot);
  return path.contains("__cluster_metadata") ? "metadata " + kind : kind;
}

// Each kind is equally likely. Empty if there is no file.
std::string any_file(const SimFileSystem& disk, const std::vector<std::string>& directories, Prng& dice) {
  std::map<std::string, std::vector<std::string>> kinds;
  for (const std::string& directory : directories)
    for (std::string& path : disk.files_below(directory))
      kinds[kind_of_file(path)].push_back(std::move(path));
  if (kinds.empty()) return {};
  const auto& paths = std::next(kinds.begin(), dice.between(0, std::ssize(kinds) - 1))->second;
  return paths[dice.below(paths.size())];
}

}  // namespace

VictimFaults::VictimFaults(ClusterWorld& cluster)
    : cluster_(cluster), dice_(cluster.world().faults()), victim_(*cluster.by_id(cluster.plan().victim)) {
  take_copy();
}

void VictimFaults::take_copy() {
  copy_ = disk().clone(0);
  copied_disk_ = disk_identity();
}

void VictimFaults::strike(VictimFault fault) {
  switch (fault) {
    case VictimFault::kRestart: return stop();
    case VictimFault::kAbsentDirectory: return unmount_directory();
    case VictimFault::kOldDirectory: return roll_directory_back();
    case VictimFault::kSecondProcess: return start_second_process();
    case VictimFault::kClock: return jump_clock();
    case VictimFault::kFile: return harm_file();
  }
}

void VictimFaults::stop() {
  const uint64_t kind = dice_.below(3);
  if (kind == 0)
    cluster_.stop_cleanly(victim_);
  else
    cluster_.crash(victim_, kind == 1 ? Crash::kProcessKill : Crash::kPowerLoss);
  cluster_.note("victim: it stops", kind == 0 ? "cleanly" : kind == 1 ? "by a kill" : "by a power loss");
  disk().clear_faults();
}

std::string VictimFaults::any_directory() {
  const std::vector<std::string> directories = cluster_.plan().all_dirs();
  return directories[dice_.below(directories.size())];
}

void VictimFaults::note_older_metadata(const std::string& directory) {
  if (victim_.is_controller && directory == cluster_.plan().metadata_dir())
    cluster_.rare().met(kVoterMayForget);
}

void VictimFaults::unmount_directory() {
  stop();
  const std::string directory = any_directory();
  if (disk().files_below(directory).empty() || unmounted_.contains(directory)) return;
  cluster_.note("victim: a directory is absent", directory);
  unmounted_[directory] = disk().clone(0);
  disk().erase(directory);
  disk().create_directories(directory).value();
  disk().sync_dir("/").value();
  disk().remount();
}

void VictimFaults::roll_directory_back() {
  stop();
  for (const std::string& directory :
       dice_.chance(50) ? cluster_.plan().all_dirs() : std::vector{any_directory()}) {
    if (copy_->files_below(directory).empty()) continue;
    cluster_.note("victim: a directory is rolled back", directory);
    disk().mount(directory, *copy_);
    note_older_metadata(directory);
  }
}

void VictimFaults::start_second_process() {
  if (!victim_.running()) return;
  const Duration pause = from_ms(dice_.between(2500, 7000));
  cluster_.world().pause(*victim_.machine, pause);
  SimNode* const paused = victim_.machine;
  cluster_.until([] { return false; }, pause * dice_.between(0, 90) / 100);
  if (!paused->running()) return;
  cluster_.note("victim: a second process", paused->name());
  cluster_.replace_machine(victim_);
  note_older_metadata(cluster_.plan().metadata_dir());
  unmounted_.clear();  // they were the old machine's
  clock_error_ms_ = 0;
}

void VictimFaults::jump_clock() {
  if (dice_.chance(25)) stop();
  const WallMs by_ms = dice_.between(2 * kWeekMs, 8 * kWeekMs) * (dice_.chance(60) ? 1 : -1);
  cluster_.note(by_ms > 0 ? "victim: its clock jumps ahead" : "victim: its clock jumps back",
                fmt::format("{} ms", by_ms));
  victim_.machine->jump_wall_clock(by_ms);
  clock_error_ms_ += by_ms;
}

void VictimFaults::harm_file() {
  if (dice_.chance(60)) stop();
  const bool older = dice_.chance(25);
  const SimFileSystem& source = older ? *copy_ : disk();
  const std::string path = any_file(source, cluster_.plan().all_dirs(), dice_);
  if (path.empty()) return;
  // A new disk counts its manifest's writes from zero again, so a copy from the former disk can pass for a current one.
  if (older && path.ends_with("/manifest") && copied_disk_ != disk_identity())
    return allow(cluster_.rare(), Allowance::kForeignManifest);
  cluster_.rare().met("victim's file: " + kind_of_file(path));
  const int64_t size = source.content(path)->size();
  if (older) {
    cluster_.note("victim: an older copy of a file", path);
    disk().overwrite(path, *source.content(path));
  } else if (size > 0 && dice_.chance(50)) {
    const int64_t position = dice_.between(0, size - 1);
    const int bit = static_cast<int>(dice_.below(8));
    cluster_.note("victim: a bit is flipped", fmt::format("{} at byte {}, bit {}", path, position, bit));
    disk().flip_bit(path, position, bit);
    victim_.has_harmed_identity |= path.ends_with("/meta.properties");
  } else if (size > 0 && dice_.chance(50)) {
    cluster_.note("victim: a file is emptied", path);
    disk().overwrite(path, {});
  } else {
    cluster_.note("victim: a file is deleted", path);
    disk().erase(path);
  }
  disk().evict(path);
  if (path.ends_with(".log") && victim_.running()) allow(cluster_.rare(), Allowance::kHotTail);
}

void VictimFaults::end_faults() {
  cluster_.kill_replaced_processes();
  victim_.machine->jump_wall_clock(-std::exchange(clock_error_ms_, 0));
  if (unmounted_.empty()) return;
  stop();
  for (const auto& [directory, copy] : std::exchange(unmounted_, {})) {
    cluster_.note("victim: a directory returns", directory);
    disk().mount(directory, *copy);
    note_older_metadata(directory);
  }
}

}  // namespace moldau::sim
