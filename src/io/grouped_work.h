// GroupedWork: disk work on one log's directory, in steps, so that the works of many logs can share the syncs of each step. Blocking.
#pragma once
#include <span>
#include <string>

#include "io/sync_group.h"

namespace moldau::io {

class GroupedWork {
 public:
  GroupedWork() = default;
  GroupedWork(const GroupedWork&) = delete;
  GroupedWork& operator=(const GroupedWork&) = delete;
  GroupedWork(GroupedWork&&) = delete;
  GroupedWork& operator=(GroupedWork&&) = delete;
  virtual ~GroupedWork() = default;

  virtual const std::string& directory() const = 0;
  virtual size_t syncs() const = 0;  // about how many it needs alone
  virtual size_t steps() const = 0;
  // What a step adds to `syncs` is durable before the next one begins.
  virtual void run_step(size_t step, SyncGroup& syncs) = 0;
  virtual void on_sync_failed(const IoError& error) = 0;  // of the whole volume; no step follows

  void run_alone(FileSystem& files);
};

// The works' directories are in `root`.
void run_together(FileSystem& files, const std::string& root, std::span<GroupedWork* const> works,
                  Sharing sharing);

}  // namespace moldau::io
