#include "replication/driver/checkpoints.h"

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

void Checkpoints::write(std::vector<Content> now, io::Task done) {
  auto finished = std::make_shared<io::Task>(std::move(done));
  auto left = std::make_shared<size_t>(1);
  const auto finish_one = [finished, left] {
    if (--*left == 0) (*finished)();
  };
  for (size_t root = 0; root < now.size(); ++root) {
    if (directories_.failed(root)) continue;
    for (CheckpointKind kind : kKinds) {
      File& file = files_[root][kind];
      const bool changed = now[root][kind] != file.content;
      file.content = std::move(now[root][kind]);
      ++*left;
      store(root, kind, changed, [this, root, finish_one](Status written) {
        if (written) return finish_one();
        if (directories_.may_heal(root))
          logger_.warn("log", "will be tried again: " + written.error().message);
        else
          on_storage_failure_(root, written.error());
        finish_one();
      });
    }
  }
  finish_one();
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
