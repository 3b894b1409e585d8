// VictimFaults: what happens to the files, the clock and the process of the one bad node.
// Owner: a script, between two events of the world.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "sim/cluster/cluster_world.h"

namespace moldau::sim {

// The counter of faults that can take back what a voter has acknowledged, and leave no trace.
inline constexpr std::string_view kVoterMayForget = "victim: a voter may forget";

class VictimFaults {
 public:
  explicit VictimFaults(ClusterWorld& cluster);

  void take_copy();  // of its disk as it is now, for later faults
  // Runs the world if the victim has to stop first. Afterwards the victim may be down.
  void strike(VictimFault fault);
  // The disks return, the clock is right again, and replaced processes end. Damaged and old files stay.
  void end_faults();

 private:
  SimFileSystem& disk() { return victim_.machine->disk(); }
  std::pair<const SimNode*, int> disk_identity() const { return {victim_.machine, victim_.lost_disks}; }
  void stop();
  std::string any_directory();
  void note_older_metadata(const std::string& directory);
  void unmount_directory();
  void roll_directory_back();
  void start_second_process();
  void jump_clock();
  void harm_file();

  ClusterWorld& cluster_;
  Prng& dice_;
  ClusterWorld::Node& victim_;
  std::unique_ptr<SimFileSystem> copy_;
  std::pair<const SimNode*, int> copied_disk_;                       // see disk_identity()
  std::map<std::string, std::unique_ptr<SimFileSystem>> unmounted_;  // by directory
  WallMs clock_error_ms_ = 0;
};

}  // namespace moldau::sim
