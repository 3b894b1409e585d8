#include "cli/tier/configured_store.h"

#include "object_store/open/open_store.h"

namespace moldau::cli {

Result<std::unique_ptr<ConfiguredStore>> ConfiguredStore::open(const config::StoreOptions& options) {
  auto opened = std::make_unique<ConfiguredStore>();
  // The logger would write into the command's output.
  opened->runtime_ = io::make_posix_runtime({.lanes = 1, .pin = false, .log_level = io::Level::kFatal});
  io::Runtime& runtime = *opened->runtime_;
  TRY_ASSIGN(opened->store_,
             object_store::open_store(options, runtime, runtime.control_lane(), runtime.pool()));
  return opened;
}

ConfiguredStore::~ConfiguredStore() {
  if (store_) run([this] { store_.reset(); }, [this] { return !store_; });
}

void ConfiguredStore::run(io::Task task, const std::function<bool()>& is_done) {
  bool has_run = false;
  runtime_->control_lane().post([&] {
    task();
    has_run = true;
  });
  runtime_->run_until([&] { return has_run && is_done(); });
}

}  // namespace moldau::cli
