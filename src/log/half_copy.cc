#include "log/half_copy.h"

#include <set>

#include "log/parts/manifest_file.h"

namespace moldau {

io::IoStatus mark_as_half_copied(io::FileSystem& files, const std::string& directory) {
  TRY_ASSIGN(const auto entries, files.list(directory));
  std::set<std::string> names;
  for (const io::DirectoryEntry& entry : entries) names.insert(entry.name);
  ManifestFile file(files, directory, ManifestScope::kEverything);
  TRY(file.load(names));
  return file.apply(
      [](LogManifest& manifest) {
        LogDamage damage = LogDamage::from_rows(manifest.state.damage);
        damage.lower_status(LogStatus::kReplacement);
        manifest.state.damage = damage.rows();
      },
      ManifestWrite::kRequired);
}

}  // namespace moldau
