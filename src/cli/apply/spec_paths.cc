#include "cli/apply/spec_paths.h"

#include <fmt/format.h>

#include <filesystem>
#include <set>

#include "base/ascii.h"

namespace moldau::cli {
namespace {

namespace fs = std::filesystem;

// An unreadable part is an error, because --prune would remove what it declares.
Result<std::set<std::string>> files_below(const std::string& directory) {
  std::set<std::string> files;
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory, fs::directory_options::follow_directory_symlink, error),
       end;
       !error && at != end; at.increment(error)) {
    const std::string extension = lower_case(at->path().extension().string());
    if (at->path().filename().string().starts_with('.'))
      at.disable_recursion_pending();
    else if (extension == ".yaml" || extension == ".yml")
      files.insert(at->path().string());
  }
  if (error) return invalid_request(fmt::format("{}: {}", directory, error.message()));
  if (files.empty()) return invalid_request(directory + ": the directory has no .yaml or .yml file");
  return files;
}

}  // namespace

Result<std::vector<std::string>> list_spec_files(const std::vector<std::string>& arguments) {
  std::vector<std::string> files;
  std::set<fs::path> seen;
  for (const std::string& argument : arguments) {
    std::error_code unknown;  // reading the file reports it
    std::set<std::string> named{argument};
    if (argument != "-" && fs::is_directory(argument, unknown)) {
      TRY_ASSIGN(named, files_below(argument));
    }
    for (const std::string& file : named) {
      const fs::path real = fs::canonical(file, unknown);
      if (seen.insert(unknown ? fs::path(file) : real).second) files.push_back(file);
    }
  }
  return files;
}

}  // namespace moldau::cli
