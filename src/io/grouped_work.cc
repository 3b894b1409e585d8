#include "io/grouped_work.h"

#include <algorithm>
#include <vector>

namespace moldau::io {

void GroupedWork::run_alone(FileSystem& files) {
  SyncGroup at_once(files);
  for (size_t step = 0; step < steps(); ++step) run_step(step, at_once);
}

void run_together(FileSystem& files, const std::string& root, std::span<GroupedWork* const> works,
                  Sharing sharing) {
  if (works.size() == 1) return works.front()->run_alone(files);
  size_t syncs = 0;
  size_t steps = 0;
  for (const GroupedWork* work : works) {
    syncs += work->syncs();
    steps = std::max(steps, work->steps());
  }
  SyncGroup group(files, root, syncs, sharing);
  SyncGroup alone(files);
  std::vector<SyncGroup*> group_of(works.size());
  for (size_t step = 0; step < steps; ++step) {
    const IoStatus synced = group.run(works.size(), [&](size_t index) {
      GroupedWork& work = *works[index];
      if (step == 0) group_of[index] = group.covers(work.directory()) ? &group : &alone;
      if (step < work.steps()) work.run_step(step, *group_of[index]);
    });
    if (synced) continue;
    for (GroupedWork* work : works) work->on_sync_failed(synced.error());
    return;
  }
}

}  // namespace moldau::io
