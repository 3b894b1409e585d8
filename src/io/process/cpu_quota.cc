#include "io/process/cpu_quota.h"

#include <algorithm>
#include <charconv>
#include <climits>
#include <cstdint>
#include <fstream>
#include <sstream>
#include <vector>

namespace moldau::io {
namespace {

struct CgroupMount {
  bool is_v2 = false;
  std::string group;  // the cgroup that is mounted; empty for the root
  std::string point;
};

bool lists_cpu(const std::string& comma_separated) {
  return ("," + comma_separated + ",").contains(",cpu,");
}

// mountinfo writes a space or a backslash as three octal digits after a backslash.
std::string unescape_mount_field(std::string_view field) {
  std::string out;
  for (size_t i = 0; i < field.size(); ++i) {
    int code = static_cast<unsigned char>(field[i]);
    if (field[i] == '\\' && i + 3 < field.size()) {
      std::from_chars(field.data() + i + 1, field.data() + i + 4, code, 8);
      i += 3;
    }
    out += static_cast<char>(code);
  }
  return out;
}

// A line is: id parent device group point options [tags] - type source options.
std::vector<CgroupMount> cpu_mounts(const std::string& root) {
  std::vector<CgroupMount> mounts;
  std::ifstream file(root + "/proc/self/mountinfo");
  for (std::string line; std::getline(file, line);) {
    const size_t dash = line.find(" - cgroup");
    if (dash == std::string::npos) continue;
    std::string skipped, group, point, type, options;
    std::istringstream(line) >> skipped >> skipped >> skipped >> group >> point;
    std::istringstream(line.substr(dash + 3)) >> type >> skipped >> options;
    if (type == "cgroup2" || lists_cpu(options))
      mounts.push_back(
          {type == "cgroup2", group == "/" ? "" : unescape_mount_field(group), unescape_mount_field(point)});
  }
  return mounts;
}

// The process's cgroup relative to the mount point. Empty if it is not below the mounted one.
std::string own_group(const std::string& root, const CgroupMount& mount) {
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string id, controllers, group;
       std::getline(file, id, ':') && std::getline(file, controllers, ':') && std::getline(file, group);) {
    if (mount.is_v2 ? id != "0" : !lists_cpu(controllers)) continue;
    if (group.starts_with(mount.group + "/") && !group.starts_with("/.."))
      return group.substr(mount.group.size());
  }
  return "";
}

// No quota is "max" in v2 and -1 in v1.
std::optional<int> quota_of_group(const std::string& directory, bool is_v2) {
  int64_t quota_us = 0, period_us = 0;
  if (is_v2) {
    std::ifstream(directory + "/cpu.max") >> quota_us >> period_us;
  } else {
    std::ifstream(directory + "/cpu.cfs_quota_us") >> quota_us;
    std::ifstream(directory + "/cpu.cfs_period_us") >> period_us;
  }
  if (quota_us <= 0 || period_us <= 0) return std::nullopt;
  return static_cast<int>(std::min<int64_t>((quota_us - 1) / period_us + 1, INT_MAX));
}

}  // namespace

std::optional<int> cpu_quota_cores(const std::string& root) {
  std::optional<int> smallest;
  for (const CgroupMount& mount : cpu_mounts(root)) {
    const std::string point = root + mount.point;
    for (std::string group = own_group(root, mount);; group.resize(group.rfind('/'))) {
      const std::optional<int> quota = quota_of_group(point + group, mount.is_v2);
      if (quota && (!smallest || *quota < *smallest)) smallest = quota;
      if (group.empty()) break;
    }
  }
  return smallest;
}

}  // namespace moldau::io
