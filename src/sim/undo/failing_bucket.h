// FailingBucket: a backup's objects in memory. A failed put or removal may have taken effect.
#pragma once
#include <map>

#include "backup/store/bucket.h"
#include "sim/clients/client_world.h"

namespace moldau::sim {

class FailingBucket final : public backup::Bucket {
 public:
  explicit FailingBucket(const ClientWorld& world) : world_(world) {}

  uint64_t failure_percent = 0;
  int64_t calls_left = -1;  // then all fail, as if the caller had been killed; -1: no limit

  Later put(std::string key, std::string bytes) override {
    return change([this, key = std::move(key), bytes = std::move(bytes)] {
      if (!objects_.try_emplace(key, bytes, world_.lane.clock().wall_ms()).second)
        world_.report.violate("whole points", key + " was overwritten");
    });
  }
  Later remove(std::string key) override {
    return change([this, key = std::move(key)] {
      if (objects_.erase(key) > 0 && key.starts_with("data/"))
        world_.rare.met("backup: records have expired");
    });
  }
  Later get(std::string key, int64_t position, int64_t length) override {
    return [this, key = std::move(key), position, length]() -> Result<std::string> {
      TRY(call());
      const auto found = objects_.find(key);
      if (found == objects_.end()) return fail(ErrorCode::kResourceNotFound);
      return found->second.first.substr(static_cast<size_t>(position), static_cast<size_t>(length));
    };
  }
  Result<std::vector<Entry>> list(std::string_view prefix) override {
    TRY(call());
    std::vector<Entry> entries;
    for (const auto& [key, object] : objects_)
      if (key.starts_with(prefix)) entries.push_back({key, std::ssize(object.first), object.second});
    return entries;
  }
  std::string full_name(std::string_view key) const override { return std::string(key); }

 private:
  Status call() {
    if (calls_left == 0 || world_.prng.chance(failure_percent))
      return fail(ErrorCode::kKafkaStorageError, "the store has failed");
    if (calls_left > 0) --calls_left;
    return {};
  }

  // It may take effect only when the caller waits for it.
  Later change(std::function<void()> effect) {
    const Status outcome = call();
    if (!outcome && (calls_left == 0 || world_.prng.chance(50))) effect = nullptr;
    if (effect && world_.prng.chance(50)) std::exchange(effect, nullptr)();
    return [outcome, effect = std::move(effect)]() -> Result<std::string> {
      if (effect) effect();
      TRY(outcome);
      return std::string();
    };
  }

  const ClientWorld& world_;
  std::map<std::string, std::pair<std::string, WallMs>> objects_;
};

}  // namespace moldau::sim
