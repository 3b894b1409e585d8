#include "cli/run/spec_preview.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>

#include "base/ascii.h"
#include "base/input_limit.h"
#include "cli/apply/spec_file.h"
#include "cli/apply/spec_paths.h"
#include "cli/apply/spec_risks.h"
#include "cli/playground/folder.h"

namespace moldau::cli::test_run {
namespace {

// Ends soon after the size at which `moldau apply` refuses a file.
std::string read_spec_bytes(const std::string& file) {
  std::ifstream in(file, std::ios::binary);
  std::string bytes;
  for (std::array<char, 65536> part{}; in && check_input_size(bytes.size(), file);)
    bytes.append(part.data(), static_cast<size_t>(in.read(part.data(), part.size()).gcount()));
  return bytes;
}

bool is_tiered(const ClusterSpec::Resource& resource) {
  const auto setting = resource.config.find("remote.storage.enable");
  return setting != resource.config.end() && equal_ignoring_case(setting->second.value.value_or(""), "true");
}

}  // namespace

Result<SpecPreview> preview_spec(const std::vector<std::string>& paths, const std::string& folder) {
  SpecPreview preview;
  TRY_ASSIGN(preview.files, list_spec_files(paths));
  ClusterSpec spec;
  std::vector<Error> errors;
  int copies = 0;
  for (std::string& file : preview.files) {
    const std::string bytes = read_spec_bytes(file);
    if (std::error_code unknown; std::filesystem::is_other(file, unknown)) {
      file = fmt::format("{}/apply-{}.yaml", folder, ++copies);
      TRY(playground::write_file(file, bytes));
    }
    add_spec_file(bytes, file, spec, errors);
  }
  if (!errors.empty()) return preview;
  preview.brokers = brokers_needed(spec);
  preview.has_acls = !spec.acls.empty();
  preview.has_schemas = !spec.schemas.empty();
  for (const auto& [name, resource] : spec.resources) preview.has_tiered_topics |= is_tiered(resource);
  for (const auto& [name, user] : spec.users)
    if (!user.password_variable.empty()) preview.password_variables.push_back(user.password_variable);
  return preview;
}

}  // namespace moldau::cli::test_run
