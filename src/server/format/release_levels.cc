#include "server/format/release_levels.h"

#include <fmt/format.h>

#include "config/value.h"
#include "metadata/bootstrap_records.h"
#include "metadata/features.h"
#include "metadata/replay/image_replay.h"

namespace moldau::server {
namespace {

// "metadata.version=33 (4.4-IV2)", "kraft.version=0"
std::string level_text(std::string_view name, int16_t level) {
  const MetadataVersion* version = name == kMetadataVersionFeature ? find_metadata_version(level) : nullptr;
  return version ? fmt::format("{}={} ({})", name, level, version->name) : fmt::format("{}={}", name, level);
}

Result<FeatureLevels> levels_of(const MetadataVersion& version) {
  TRY_ASSIGN(const RecordBuffer records,
             bootstrap_records({{std::string(kMetadataVersionFeature), version.level}}));
  ImageReplay replay;
  for (size_t i = 0; i < records.size(); ++i)
    TRY(replay.replay(records[i], {Offset(static_cast<int64_t>(i)), LeaderEpoch(0)}));
  return replay.image().features();
}

}  // namespace

Result<std::vector<std::string>> version_mapping(const std::string& release) {
  const MetadataVersion* version = find_metadata_version(std::string_view(release));
  if (!version)
    return invalid_config("--release-version " + release + ": this release supports " +
                          known_metadata_version_names());
  TRY_ASSIGN(const FeatureLevels levels, levels_of(*version));
  std::vector<std::string> out;
  const bool has_dynamic_quorums =
      version >= find_metadata_version(std::string_view("3.9-IV0"));  // rows are in order
  for (const SupportedFeature& f : supported_features()) {
    const int16_t* level = levels.find(std::string(f.name));
    if ((f.name == kQuorumAcksFeature || f.name == kMirrorFeature || f.name == kRegistryFeature) && !level)
      continue;  // Kafka lacks them
    out.push_back(
        level_text(f.name, level ? *level : int16_t{f.name == kKraftFeature && has_dynamic_quorums}));
  }
  return out;
}

Result<std::vector<std::string>> feature_dependencies(std::span<const std::string> features) {
  std::vector<std::string> out;
  for (const std::string& text : features) {
    const size_t equals = text.find('=');
    const std::string name = text.substr(0, equals);
    const auto level =
        equals == std::string::npos ? std::nullopt : config::parse_integer(text.substr(equals + 1));
    if (!level) return invalid_config(fmt::format("--feature {}: expected NAME=LEVEL", text));
    if (!is_supported(name, *level))
      return invalid_config(fmt::format("--feature {}: this release doesn't support it", text));
    const auto l = static_cast<int16_t>(*level);
    if (const auto needed = feature_dependency(name, l)) {
      out.push_back(level_text(name, l) + " requires:");
      out.push_back("    " + level_text(needed->name, needed->level));
    } else {
      out.push_back(level_text(name, l) + " has no dependencies.");
    }
  }
  return out;
}

}  // namespace moldau::server
