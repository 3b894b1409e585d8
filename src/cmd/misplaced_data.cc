#include "cmd/misplaced_data.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "cmd/machine_options.h"
#include "raft/metadata/suggested_command.h"

namespace moldau::cmd {
namespace {

namespace fs = std::filesystem;

// A path that is kept about another path. Without a state directory, it keeps nothing.
class Note {
 public:
  Note(const fs::path& about, std::string_view name) {
    const char* state = std::getenv("XDG_STATE_HOME");
    const char* home = std::getenv("HOME");
    if ((!state || !*state) && !home) return;
    const fs::path base = state && *state ? fs::path(state) : fs::path(home) / ".local/state";
    file_ = base / "moldau/directories" / about.relative_path() / name;
  }

  std::string removal() const { return "rm " + shell_word(file_.string()); }

  // Empty if there is none.
  fs::path read() const {
    std::string line;
    std::getline(std::ifstream(file_), line);
    return line;
  }

  // An empty path removes the note.
  void write(const fs::path& path) const {
    std::error_code error;
    if (file_.empty() || path.empty()) return (void)fs::remove(file_, error);
    fs::create_directories(file_.parent_path(), error);
    std::ofstream(file_) << path.string() << '\n';
  }

 private:
  fs::path file_;
};

Note mount_point_note(const fs::path& directory) {
  return {directory, ".mount-point"};
}

// By node id too, because one file can serve several nodes with --override.
Note directory_note(const server::NodeOptions& options, const std::string& file) {
  return {resolved_directory(file), fmt::format(".directory-{}", options.node_id.value)};
}

bool has_data(const fs::path& directory) {
  std::error_code error;
  return fs::exists(directory / "meta.properties", error);
}

bool depends_on_working_directory(const server::NodeOptions& options, const std::string& file) {
  return !file.empty() && fs::path(options.metadata_log_dir).is_relative();
}

bool is_mount_point(const fs::path& path) {
  struct stat own {};
  struct stat parent {};
  return ::stat(path.c_str(), &own) == 0 && ::stat(path.parent_path().c_str(), &parent) == 0 &&
         own.st_dev != parent.st_dev;
}

// Empty for the root. The temporary directory is no disk to wait for either, and each test run would leave a note.
fs::path mount_point_of(fs::path path) {
  std::error_code error;
  const fs::path temporary = fs::canonical(fs::temp_directory_path(error), error);
  while (path.has_relative_path() && path != temporary && !is_mount_point(path)) path = path.parent_path();
  return path.has_relative_path() && path != temporary ? path : fs::path();
}

}  // namespace

Status check_data_is_in_place(const server::NodeOptions& options, const std::string& file) {
  const fs::path directory = resolved_directory(options.metadata_log_dir);
  if (has_data(directory)) return {};
  if (depends_on_working_directory(options, file)) {
    const Note note = directory_note(options, file);
    if (const fs::path former = note.read(); !former.empty() && has_data(former))
      return invalid_config(fmt::format(
          "{} is empty, but this node has data in {}. Start it from the same working directory as "
          "before, or set log.dirs to an absolute path in {}. To start empty, run `{}`",
          directory.string(), former.string(), file, note.removal()));
  }
  const Note note = mount_point_note(directory);
  const fs::path mount_point = note.read();
  if (!options.is_only_voter() || mount_point.empty() || is_mount_point(mount_point)) return {};
  return invalid_config(
      fmt::format("{} is empty, and no disk is mounted at {}, where it had a node's data. Mount that disk. "
                  "If it is gone for good, run `{}`, and the node begins a new cluster",
                  directory.string(), mount_point.string(), note.removal()));
}

void note_place_of_data(const server::NodeOptions& options, const std::string& file) {
  const fs::path directory = resolved_directory(options.metadata_log_dir);
  if (depends_on_working_directory(options, file)) directory_note(options, file).write(directory);
  if (options.is_only_voter()) mount_point_note(directory).write(mount_point_of(directory));
}

}  // namespace moldau::cmd
