// SimFileSystem: what a process kill keeps and a power loss does not.
#include <fmt/format.h>

#include <deque>

#include "io/kept_memory.h"
#include "sim/sim_file.h"
#include "sim/sim_file_system.h"

namespace moldau::sim {

class SimKeptMemory final : public io::KeptMemory {
 public:
  size_t pages() const override { return pages_.size(); }
  Page& page(size_t index) override { return pages_.at(index); }
  io::IoStatus add_page() override {
    pages_.emplace_back();
    return {};
  }
  void discard() override { discarded_ = true; }
  bool is_discarded() const { return discarded_; }

 private:
  std::deque<Page> pages_;
  bool discarded_ = false;
};

io::IoResult<std::shared_ptr<io::KeptMemory>> SimFileSystem::kept_memory(const std::string& directory) {
  TRY(status(directory));
  auto& memory = kept_[directory];
  if (!memory || memory->is_discarded()) memory = std::make_shared<SimKeptMemory>();
  return memory;
}

// D5: the code of a dead process may still run, and keeps the originals.
void SimFileSystem::detach_kept_memory() {
  for (auto& [directory, memory] : kept_) memory = std::make_shared<SimKeptMemory>(*memory);
}

io::IoResult<std::string> SimFileSystem::identity(const std::string& path) {
  TRY_ASSIGN(const io::FileStatus file, status(path));
  return fmt::format("{} {} {} {}", power_losses_, remounts_, find(path)->id(), file.modified_ms);
}

io::IoStatus SimFileSystem::check_write_back(const std::string& path) {
  TRY(status(path));
  if (unreported_write_backs_.erase(find(path)->id()) == 0) return {};
  return disk_failure(io::IoError::Kind::kFailed, DiskCall::kSync, path);
}

}  // namespace moldau::sim
