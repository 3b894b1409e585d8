#include "replication/logs/stray_logs.h"

namespace moldau {
namespace {

constexpr Duration kStrayLogsCheck = std::chrono::seconds(10);

}  // namespace

StrayLogs::StrayLogs(io::Lane& lane, const DataDirectories& directories)
    : lane_(lane), directories_(directories), roots_(directories.roots()) {
  for (size_t root = 0; root < directories.roots(); ++root)
    for (const FoundLog& log : directories.root(root).found())
      if (log.parsed.kind == LogDirectoryKind::kStray)
        add({root, log.name}, "was set aside by an earlier run");
}

void StrayLogs::add(const DataDirectories::Place& place, std::string reason) {
  const LogDirectory& directory = directories_.root(place.root);
  std::string path = directory.path_of(place.name);
  directories_.pool(place.root)
      .call(
          lane_, [&files = directory.files(), path] { return bytes_of_log_directory(files, path); },
          lifetime_.guard([this, root = place.root, path, reason = std::move(reason)](int64_t bytes) {
            roots_[root].logs[path] = {path, bytes, reason};
            if (!roots_[root].timer)
              roots_[root].timer = lane_.after(kStrayLogsCheck, [this, root] { forget_removed(root); });
          }));
}

void StrayLogs::forget_removed(size_t root) {
  if (directories_.failed(root)) return;
  std::vector<std::string> paths;
  paths.reserve(roots_[root].logs.size());
  for (const auto& [path, log] : roots_[root].logs) paths.push_back(path);
  directories_.pool(root).call(
      lane_,
      [&files = directories_.root(root).files(), paths = std::move(paths)]() mutable {
        std::erase_if(paths, [&](const std::string& path) { return files.exists(path).value_or(true); });
        return std::move(paths);
      },
      lifetime_.guard([this, root](const std::vector<std::string>& removed) {
        Root& state = roots_[root];
        for (const std::string& path : removed) state.logs.erase(path);
        state.timer.cancel();
        if (!state.logs.empty())
          state.timer = lane_.after(kStrayLogsCheck, [this, root] { forget_removed(root); });
      }));
}

std::vector<ports::UnknownLog> StrayLogs::unknown_logs() const {
  std::vector<ports::UnknownLog> out;
  for (const Root& root : roots_)
    for (const auto& [path, log] : root.logs) out.push_back(log);
  return out;
}

}  // namespace moldau
