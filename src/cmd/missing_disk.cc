#include "cmd/missing_disk.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "raft/metadata/suggested_command.h"

namespace moldau::cmd {
namespace {

namespace fs = std::filesystem;

// Empty if the user has no state directory.
fs::path note_of(const fs::path& directory) {
  const char* state = std::getenv("XDG_STATE_HOME");
  const char* home = std::getenv("HOME");
  if ((!state || !*state) && !home) return {};
  const fs::path base = state && *state ? fs::path(state) : fs::path(home) / ".local/state";
  return base / "moldau/directories" / directory.relative_path() / ".mount-point";
}

bool is_mount_point(const fs::path& path) {
  struct stat own {};
  struct stat parent {};
  return ::stat(path.c_str(), &own) == 0 && ::stat(path.parent_path().c_str(), &parent) == 0 &&
         own.st_dev != parent.st_dev;
}

fs::path metadata_directory(const server::NodeOptions& options) {
  std::error_code error;
  const fs::path path = fs::weakly_canonical(fs::absolute(options.metadata_log_dir, error), error);
  return path.has_filename() ? path : path.parent_path();
}

}  // namespace

Status check_disk_is_mounted(const server::NodeOptions& options) {
  const fs::path directory = metadata_directory(options);
  std::error_code error;
  if (!options.is_only_voter() || fs::exists(directory / "meta.properties", error)) return {};
  const fs::path note = note_of(directory);
  std::ifstream file(note);
  std::string mount_point;
  if (!std::getline(file, mount_point) || is_mount_point(mount_point)) return {};
  return invalid_config(
      fmt::format("{} is empty, and no disk is mounted at {}, where it had a node's data. Mount that disk. "
                  "If it is gone for good, run `rm {}`, and the node begins a new cluster",
                  directory.string(), mount_point, shell_word(note.string())));
}

void note_mount_point(const server::NodeOptions& options) {
  const fs::path directory = metadata_directory(options);
  const fs::path note = note_of(directory);
  if (!options.is_only_voter() || note.empty()) return;
  // The temporary directory is no disk to wait for, and each test run would leave a note.
  std::error_code error;
  const fs::path temporary = fs::canonical(fs::temp_directory_path(error), error);
  fs::path path = directory;
  while (path.has_relative_path() && path != temporary && !is_mount_point(path)) path = path.parent_path();
  if (!path.has_relative_path() || path == temporary) {
    fs::remove(note, error);
    return;
  }
  fs::create_directories(note.parent_path(), error);
  std::ofstream(note) << path.string() << '\n';
}

}  // namespace moldau::cmd
