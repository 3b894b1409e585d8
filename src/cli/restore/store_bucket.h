// StoreBucket: lets the restore planner read a configured store.
#pragma once
#include "cli/tier/configured_store.h"
#include "tiered/restore/restore_plan.h"

namespace moldau::cli {

class StoreBucket final : public tiered::BucketReader {
 public:
  explicit StoreBucket(ConfiguredStore& store) : store_(store) {}

  Result<Listing> list(const std::string& prefix) override;
  Result<std::vector<std::string>> list_folders(const std::string& prefix) override;
  Result<std::vector<std::string>> read(std::span<const Range> ranges) override;

 private:
  Status each_page(ports::ObjectStore::List request,
                   const std::function<void(const ports::ObjectStore::Page&)>& take);

  ConfiguredStore& store_;
};

}  // namespace moldau::cli
