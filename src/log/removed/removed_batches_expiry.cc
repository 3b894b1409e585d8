#include "log/removed/removed_batches_expiry.h"

#include "log/removed/removed_batches.h"

namespace moldau {
namespace {

// A directory that can't be listed was just renamed, or is reported by its log.
void delete_expired_below(io::FileSystem& files, io::Logger& logger, const std::string& root, WallMs now_ms) {
  const std::vector<io::DirectoryEntry> none;
  for (const io::DirectoryEntry& log : files.list(root).value_or(none)) {
    if (!log.is_directory) continue;
    const std::string directory = root + "/" + log.name;
    RemovedBatches removed(files, logger, directory, now_ms);
    for (const io::DirectoryEntry& file : files.list(directory).value_or(none))
      removed.delete_if_expired(file.name);
  }
}

}  // namespace

RemovedBatchesExpiry::RemovedBatchesExpiry(io::Runtime& runtime, io::BlockingPool& pool, std::string root)
    : runtime_(runtime), pool_(pool), root_(std::move(root)) {
  schedule();
}

void RemovedBatchesExpiry::schedule() {
  timer_ = runtime_.control_lane().after(std::chrono::hours(24), [this] {
    pool_.run(
        runtime_.control_lane(),
        [&files = runtime_.files(), &logger = runtime_.logger(), root = root_,
         now_ms = runtime_.clock().wall_ms()] { delete_expired_below(files, logger, root, now_ms); },
        [] {});
    schedule();
  });
}

}  // namespace moldau
