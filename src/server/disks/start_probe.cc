#include "server/disks/start_probe.h"

#include <utility>

#include "log/state/checkpoint_files.h"

namespace moldau::server {

void StartProbe::run(const std::vector<std::string>& directories, const std::string& needed, io::Task done) {
  if (directories.size() < 2) return done();
  done_ = std::move(done);
  unanswered_ = {directories.begin(), directories.end()};
  for (const std::string& directory : directories) {
    const auto probe = [&files = runtime_.files(), directory] {
      // An error is a response too. Opening the directory reports it.
      if (const auto file =
              files.open(directory + "/" + std::string(kMetaPropertiesFile), io::OpenMode::kRead))
        (void)(*file)->sync();
    };
    probe_pool(runtime_, directory)
        .run(runtime_.control_lane(), probe, lifetime_.guard([this, directory, needed] {
          unanswered_.erase(directory);
          if (unanswered_.empty()) return finish();
          if (!unanswered_.contains(needed))
            timer_ = runtime_.control_lane().after(kStalledDiskPatience, [this] { finish(); });
        }));
  }
}

void StartProbe::finish() {
  timer_.cancel();
  if (done_) std::exchange(done_, nullptr)();
}

}  // namespace moldau::server
