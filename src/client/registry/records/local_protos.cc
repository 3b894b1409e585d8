#include "client/registry/records/local_protos.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>

#include "base/assert.h"
#include "base/quote.h"
#include "config/suggestion.h"
#include "formats/codec/schema_file.h"
#include "formats/protobuf/proto_files.h"

namespace moldau::registry {
namespace {

namespace fs = std::filesystem;

constexpr size_t kMaxDirectoryEntries = 20'000;

Result<std::string> read_proto_file(const std::string& path) {
  std::error_code error;
  const uintmax_t size = fs::file_size(path, error);
  if (error) return invalid_request(fmt::format("{}: {}", path, error.message()));
  if (size > kMaxSchemaBytes)
    return invalid_request(fmt::format("{} is larger than {} MiB", path, kMaxSchemaBytes >> 20));
  std::string bytes(size, '\0');
  if (!std::ifstream(path, std::ios::binary).read(bytes.data(), static_cast<std::streamsize>(size)))
    return invalid_request(fmt::format("{} cannot be read", path));
  return decode_schema_file(path, bytes);
}

// Hidden directories hold copies, as in a volume of Kubernetes.
Result<std::set<fs::path>> find_proto_files(const std::string& directory) {
  std::set<fs::path> found;
  std::error_code error;
  size_t entries = 0;
  constexpr auto kOptions =
      fs::directory_options::follow_directory_symlink | fs::directory_options::skip_permission_denied;
  for (fs::recursive_directory_iterator at(directory, kOptions, error), end; !error && at != end;
       at.increment(error)) {
    if (++entries > kMaxDirectoryEntries)
      return invalid_request(fmt::format("{} has more than {} entries", directory, kMaxDirectoryEntries));
    if (at->path().filename().string().starts_with('.'))
      at.disable_recursion_pending();
    else if (at->path().extension() == ".proto")
      found.insert(at->path());
  }
  if (error) return invalid_request(fmt::format("{}: {}", directory, error.message()));
  return found;
}

}  // namespace

Result<LocalProtos> LocalProtos::scan(const std::vector<std::string>& paths,
                                      std::vector<std::string> import_dirs,
                                      std::vector<std::string>& warnings) {
  LocalProtos protos;
  protos.import_dirs_ = std::move(import_dirs);
  for (const std::string& path : paths) {
    std::error_code ignored;
    const bool is_directory = fs::is_directory(path, ignored);
    protos.import_dirs_.push_back(is_directory ? path : fs::absolute(path, ignored).parent_path().string());
    TRY(is_directory ? protos.add_directory(path, warnings) : protos.add_file(path, path));
  }
  return protos;
}

Status LocalProtos::add_file(const std::string& path, const std::string& import_name) {
  TRY_ASSIGN(std::string text, read_proto_file(path));
  TRY_ASSIGN(auto names, proto_message_names({path, std::move(text)}));
  files_.push_back({path, import_name, std::move(names)});
  return {};
}

Status LocalProtos::add_directory(const std::string& directory, std::vector<std::string>& warnings) {
  TRY_ASSIGN(const auto paths, find_proto_files(directory));
  if (paths.empty()) warnings.push_back(fmt::format("{} has no .proto file", directory));
  for (const fs::path& path : paths)
    if (const Status added = add_file(path, path.lexically_relative(directory)); !added)
      warnings.push_back("a .proto file is skipped: " + added.error().message);
  return {};
}

std::vector<std::string> LocalProtos::messages() const {
  std::set<std::string> names;
  for (const File& file : files_) names.insert(file.messages.begin(), file.messages.end());
  return {names.begin(), names.end()};
}

bool LocalProtos::has_message(const std::string& full_name) const {
  return std::ranges::any_of(
      files_, [&](const File& file) { return std::ranges::count(file.messages, full_name) > 0; });
}

Result<SchemaSource> LocalProtos::source_of(const std::string& message) const {
  TRY_ASSIGN(std::string name, full_name(message));
  TRY_ASSIGN(const File* file, file_of(name));
  TRY_ASSIGN(std::string text, read_proto_file(file->path));
  const auto read = [this](const std::string& imported) { return read_import(imported); };
  TRY_ASSIGN(SchemaSource source, collect_proto_files({file->import_name, std::move(text)}, read));
  source.message = std::move(name);
  source.message_indexes = false;
  return source;
}

Result<std::string> LocalProtos::full_name(const std::string& message) const {
  const std::vector<std::string> all = messages();
  if (std::ranges::binary_search(all, message)) return message;
  std::vector<std::string> matches;
  std::ranges::copy_if(all, std::back_inserter(matches),
                       [&](const std::string& name) { return name.ends_with("." + message); });
  if (matches.size() == 1) return matches.front();
  if (!matches.empty())
    return invalid_request(fmt::format("the message {} could be {} or {}", message, matches[0], matches[1]));
  return invalid_request(fmt::format(
      "no local .proto file has the message {}{}", quote(message),
      config::did_you_mean(message.substr(0, kMaxQuotedBytes), config::Words(all.begin(), all.end()))));
}

Result<const LocalProtos::File*> LocalProtos::file_of(const std::string& name) const {
  const File* found = nullptr;
  for (const File& file : files_) {
    if (std::ranges::count(file.messages, name) == 0) continue;
    if (std::error_code ignored; found && !fs::equivalent(found->path, file.path, ignored))
      return invalid_request(
          fmt::format("both {} and {} define {}", found->import_name, file.import_name, name));
    found = &file;
  }
  ASSERT(found, "full_name() returns a known message");
  return found;
}

Result<std::string> LocalProtos::read_import(const std::string& name) const {
  for (const std::string& directory : import_dirs_) {
    const fs::path path = fs::path(directory) / name;
    if (std::error_code ignored; fs::exists(path, ignored)) return read_proto_file(path);
  }
  return invalid_request(fmt::format("{} is not in {}", quote(name), fmt::join(import_dirs_, " or ")));
}

}  // namespace moldau::registry
