#include "cli/playground/folder.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "cli/playground/sockets.h"

namespace moldau::cli::playground {
namespace {

namespace fs = std::filesystem;

std::unexpected<Error> file_error(const std::string& path, const std::error_code& error) {
  return fail(ErrorCode::kUnknownServerError, fmt::format("{}: {}", path, error.message()));
}

Status remove_tree(const std::string& path) {
  std::error_code error;
  fs::remove_all(path, error);
  if (error) return file_error(path, error);
  return {};
}

std::string configured_marker(const std::string& folder) {
  return folder + "/configured";
}

}  // namespace

Status write_file(const std::string& path, const std::string& text) {
  std::ofstream out(path, std::ios::trunc);
  if (!(out << text).flush()) return errno_error(path);
  return {};
}

Status prepare_directory(const std::string& path, bool fresh) {
  if (fresh) TRY(remove_tree(path));
  std::error_code error;
  fs::create_directory(path, error);
  if (error) return file_error(path, error);
  return {};
}

Result<std::string> resolve_folder(const std::string& given) {
  std::string folder = given;
  if (folder.empty()) {
    const char *state = std::getenv("XDG_STATE_HOME"), *home = std::getenv("HOME");
    if (state && *state == '/')
      folder = fmt::format("{}/moldau/playground", state);
    else if (home && *home)
      folder = fmt::format("{}/.local/state/moldau/playground", home);
    else
      return invalid_request("HOME is not set; name a folder with --dir");
  }
  std::error_code error;
  const fs::path absolute = fs::absolute(folder, error);
  if (error) return file_error(folder, error);
  return absolute.string();
}

Result<io::Descriptor> lock_folder(const std::string& folder) {
  const std::string path = folder + "/playground.lock";
  std::error_code error;
  if (fs::create_directories(folder, error)) fs::permissions(folder, fs::perms::owner_all, error);
  if (error) return file_error(folder, error);
  const bool is_usable = fs::exists(path, error) || fs::is_empty(folder, error);
  if (error) return file_error(folder, error);
  if (!is_usable)
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("{} holds other files. Name a new or empty folder with --dir", folder));
  io::Descriptor lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (lock && ::flock(lock.get(), LOCK_EX | LOCK_NB) == 0) return lock;
  if (errno != EWOULDBLOCK) return errno_error(path);
  return fail(
      ErrorCode::kPolicyViolation,
      fmt::format("a playground already runs in {}. End it with Ctrl-C, or give this one its own --dir, "
                  "--port and --admin-port",
                  folder));
}

Status prepare_nodes(const std::string& folder, const Ports& ports, const std::string& properties,
                     bool fresh) {
  if (fresh) TRY(remove_tree(configured_marker(folder)));
  TRY(prepare_directory(folder + "/bucket", fresh));
  for (int node = 1; node <= ports.node_count(); ++node) {
    const std::string path = node_folder(folder, node);
    TRY(prepare_directory(path, fresh));
    TRY(write_file(path + "/server.properties", node_properties(ports, node) + properties));
  }
  return {};
}

std::string node_folder(const std::string& folder, int node) {
  return fmt::format("{}/node-{}", folder, node);
}

std::string node_log(const std::string& folder, int node) {
  return node_folder(folder, node) + "/log";
}

std::string last_line_of(const std::string& path) {
  std::ifstream in(path);
  std::string last;
  for (std::string line; std::getline(in, line);)
    if (!line.empty() && line.front() != ' ') last = line;  // indented lines continue a message
  return last;
}

bool is_configured(const std::string& folder) {
  std::error_code ignored;
  return fs::exists(configured_marker(folder), ignored);
}

Status mark_configured(const std::string& folder) {
  return write_file(configured_marker(folder), "");
}

}  // namespace moldau::cli::playground
