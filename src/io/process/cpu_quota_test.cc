#include "io/process/cpu_quota.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "io/posix/testdata/posix_world.h"

namespace moldau::io {
namespace {

class CpuQuota : public testing::Test {
 protected:
  void write(const std::string& path, const std::string& text) {
    const std::filesystem::path file = root_.path() + path;
    std::filesystem::create_directories(file.parent_path());
    std::ofstream(file) << text << '\n';
  }
  std::optional<int> cores() { return cpu_quota_cores(root_.path()); }

  TemporaryDirectory root_;
};

TEST_F(CpuQuota, TheSmallestOfNestedV2GroupsCounts) {
  EXPECT_EQ(cores(), std::nullopt);
  write("/proc/self/mountinfo", "30 24 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw,nsdelegate");
  write("/proc/self/cgroup", "0::/system.slice/moldau.service");
  write("/sys/fs/cgroup/system.slice/moldau.service/cpu.max", "max 100000");
  EXPECT_EQ(cores(), std::nullopt);
  write("/sys/fs/cgroup/system.slice/moldau.service/cpu.max", "450000 100000");
  EXPECT_EQ(cores(), 5);
  write("/sys/fs/cgroup/system.slice/cpu.max", "200000 100000");
  EXPECT_EQ(cores(), 2);
  write("/sys/fs/cgroup/cpu.max", "1000 100000");  // the root of a container's namespace
  write("/proc/self/cgroup", "0::/");
  EXPECT_EQ(cores(), 1);
}

TEST_F(CpuQuota, AV1ContainerMountsItsOwnGroup) {
  write("/proc/self/mountinfo",
        "30 24 0:26 /a\\134b /sys/fs/cgroup/cpuset ro - cgroup cgroup rw,cpuset\n"
        "31 24 0:27 /a\\134b /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct");
  write("/proc/self/cgroup", "5:cpuset:/a\\b/other\n4:cpu,cpuacct:/a\\b/inner\n0::/");
  for (const std::string group : {"/sys/fs/cgroup/cpu,cpuacct", "/sys/fs/cgroup/cpu,cpuacct/inner"}) {
    write(group + "/cpu.cfs_quota_us", "-1");
    write(group + "/cpu.cfs_period_us", "50000");
  }
  EXPECT_EQ(cores(), std::nullopt);
  write("/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "200000");
  EXPECT_EQ(cores(), 4);
  write("/sys/fs/cgroup/cpu,cpuacct/inner/cpu.cfs_quota_us", "150000");
  EXPECT_EQ(cores(), 3);
}

}  // namespace
}  // namespace moldau::io
