#include "cmd/machine_options.h"

#include <fmt/format.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>

#include "io/posix/host_name.h"
#include "log/log_directory.h"

namespace moldau::cmd {
namespace {

namespace fs = std::filesystem;

// Java binds 0.0.0.0 for IPv6 too. It stays IPv4 only where another listener has the same port.
void widen_wildcards(std::vector<server::Listener>& listeners) {
  for (server::Listener& listener : listeners) {
    const auto same_port = [&](const server::Listener& other) {
      return &other != &listener && other.address.port != 0 && other.address.port == listener.address.port;
    };
    if (listener.address.host == "0.0.0.0" && std::ranges::none_of(listeners, same_port))
      listener.address.host.clear();
  }
}

// At the next start, a directory named like a partition would be moved aside with all that is in it.
Status check_nesting(const std::string& outer, const std::string& inner) {
  const fs::path relative = resolved_directory(inner).lexically_relative(resolved_directory(outer));
  if (relative.empty() || !parse_partition_directory_name(relative.begin()->string())) return {};
  return invalid_config(
      fmt::format("{} is inside the log directory {}, where {} would be taken for a partition. Choose a "
                  "directory outside it.",
                  inner, outer, relative.begin()->string()));
}

Status unify_directories(server::NodeOptions& options) {
  std::map<fs::path, std::string> spellings;
  for (const std::string& directory : options.log_dirs) {
    const auto [first, is_new] = spellings.emplace(resolved_directory(directory), directory);
    if (!is_new)
      return invalid_config(fmt::format(
          "Duplicate log directory found: {} and {} in log.dirs are the same directory. Name it once.",
          first->second, directory));
  }
  options.metadata_log_dir =
      spellings.emplace(resolved_directory(options.metadata_log_dir), options.metadata_log_dir).first->second;
  for (const std::string& outer : options.log_dirs)
    for (const auto& [path, inner] : spellings) TRY(check_nesting(outer, inner));
  return {};
}

}  // namespace

fs::path resolved_directory(const std::string& directory) {
  std::error_code error;
  const fs::path absolute = fs::absolute(directory, error);
  fs::path path = fs::weakly_canonical(absolute, error);
  if (error) path = absolute.lexically_normal();
  return path.has_filename() ? path : path.parent_path();
}

void fill_advertised_hosts(server::NodeOptions& options) {
  std::string name;
  for (auto* listeners : {&options.advertised, &options.advertised_controllers}) {
    for (server::Listener& listener : *listeners) {
      if (!listener.address.host.empty()) continue;
      if (name.empty()) name = io::canonical_host_name();
      listener.address.host = name;
    }
  }
}

void hide_new_files_from_others() {
  ::umask(::umask(S_IRWXO) | S_IRWXO);
}

Status adapt_to_machine(server::NodeOptions& options) {
  widen_wildcards(options.listeners);
  return unify_directories(options);
}

}  // namespace moldau::cmd
