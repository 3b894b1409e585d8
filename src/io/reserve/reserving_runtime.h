// ReservingRuntime: another runtime, with a ReservingFileSystem over its files.
#pragma once
#include <utility>

#include "io/reserve/reserving_file_system.h"
#include "io/runtime.h"

namespace moldau::io {

class ReservingRuntime final : public Runtime {
 public:
  ReservingRuntime(Runtime& inner, const std::vector<std::string>& directories, int64_t reserve_bytes,
                   ReservingFileSystem::Rules rules)
      : inner_(inner), files_(inner.files(), directories, reserve_bytes, std::move(rules)) {}

  ReservingFileSystem& files() override { return files_; }

  std::span<Lane* const> lanes() override { return inner_.lanes(); }
  Lane& control_lane() override { return inner_.control_lane(); }
  Lane& admin_lane() override { return inner_.admin_lane(); }
  Lane& tier_lane() override { return inner_.tier_lane(); }
  StallWatch* stall_watch() override { return inner_.stall_watch(); }
  Clock& clock() override { return inner_.clock(); }
  Random& random() override { return inner_.random(); }
  Transport& transport() override { return inner_.transport(); }
  BlockingPool& pool() override { return inner_.pool(); }
  BlockingPool& metadata_pool() override { return inner_.metadata_pool(); }
  BlockingPool& directory_pool(std::string_view log_directory) override {
    return inner_.directory_pool(log_directory);
  }
  BlockingPool& sync_pool(std::string_view log_directory) override { return inner_.sync_pool(log_directory); }
  BlockingPool& tier_pool() override { return inner_.tier_pool(); }
  BlockingPool& store_pool() override { return inner_.store_pool(); }
  Logger& logger() override { return inner_.logger(); }

 private:
  Runtime& inner_;
  ReservingFileSystem files_;
};

}  // namespace moldau::io
