#include "replication/logs/checkpoints.h"

#include <utility>

namespace moldau {

Checkpoints::Checkpoints(DataDirectories& directories, io::Logger& logger,
                         std::function<void(size_t root, const Error&)> on_storage_failure)
    : directories_(directories),
      logger_(logger),
      on_storage_failure_(std::move(on_storage_failure)),
      files_(directories.roots()) {
  for (size_t root = 0; root < files_.size(); ++root) {
    for (CheckpointKind kind : kKinds) files_[root][kind].content = directories_.root(root).checkpoint(kind);
  }
}

void Checkpoints::store(size_t root, CheckpointKind kind, bool changed, DataDirectories::Done done) {
  File& file = files_[root][kind];
  if (!changed && file.waiting) return file.waiting->push_back(std::move(done));
  if (!changed && !file.failed) return done({});
  file.waiting = std::make_shared<std::vector<DataDirectories::Done>>();
  file.waiting->push_back(std::move(done));
  directories_.write_checkpoint(root, kind, file.content, [&file, waiting = file.waiting](Status written) {
    file.failed = !written;
    if (file.waiting == waiting) file.waiting.reset();
    for (DataDirectories::Done& each : *waiting) each(written);
  });
}

void Checkpoints::write(size_t root, Content now, std::move_only_function<void(Written)> done) {
  if (directories_.failed(root)) return done(Written::kNo);
  struct State {
    size_t left = 1;
    Written written = Written::kYes;
    std::move_only_function<void(Written)> done;
    void finish_one() {
      if (--left == 0) done(written);
    }
  };
  auto state = std::make_shared<State>(State{.done = std::move(done)});
  for (auto& [kind, offsets] : now) {
    File& file = files_[root][kind];
    const bool changed = offsets != file.content;
    file.content = std::move(offsets);
    ++state->left;
    store(root, kind, changed, [this, root, state, is_retry = file.failed](Status written) {
      if (!written) state->written = outcome_of(root, written, is_retry);
      state->finish_one();
    });
  }
  state->finish_one();
}

Checkpoints::Written Checkpoints::outcome_of(size_t root, const Status& written, bool is_retry) {
  if (written) return Written::kYes;
  const Shortage shortage = directories_.shortage(root);
  if (shortage == Shortage::kNone)
    on_storage_failure_(root, written.error());
  else if (!is_retry)
    logger_.limited(io::Level::kWarn, "log", written.error().message + "; will keep trying");
  return shortage == Shortage::kDiskSpace ? Written::kDiskFull : Written::kNo;
}

void Checkpoints::forget(size_t root, const std::vector<Key>& which, DataDirectories::Done done) {
  struct State {
    size_t left = 1;
    Status status;
    DataDirectories::Done done;
    void finish_one() {
      if (--left == 0) done(std::move(status));
    }
  };
  auto state = std::make_shared<State>();
  state->done = std::move(done);
  for (CheckpointKind kind : kKinds) {
    File& file = files_[root][kind];
    size_t erased = 0;
    for (const Key& key : which) erased += file.content.erase(key);
    ++state->left;
    store(root, kind, erased > 0, [state](Status written) {
      if (state->status) state->status = std::move(written);
      state->finish_one();
    });
  }
  state->finish_one();
}

}  // namespace moldau
