#include "mirror/settings.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "base/java_regex.h"
#include "config/keys.h"
#include "config/value.h"
#include "metadata/topic_names.h"
#include "mirror/topic_mark.h"

namespace moldau::mirror {
namespace {

std::vector<std::shared_ptr<const RE2>> compile_patterns(std::string_view list) {
  RE2::Options options(RE2::Quiet);
  options.set_max_mem(64 << 10);
  std::vector<std::shared_ptr<const RE2>> patterns;
  for (const std::string_view pattern : config::split_list(list))
    patterns.push_back(std::make_shared<RE2>(to_re2_syntax(pattern), options));
  return patterns;
}

}  // namespace

NameFilter::NameFilter(std::string_view include, std::string_view exclude)
    : include_(compile_patterns(include)), exclude_(compile_patterns(exclude)) {}

bool NameFilter::matches(std::string_view name) const {
  const auto match = [&](const auto& pattern) {
    return RE2::FullMatch(re2::StringPiece(name.data(), name.size()), *pattern);
  };
  return !left_out_.contains(name) && std::ranges::any_of(include_, match) &&
         std::ranges::none_of(exclude_, match);
}

std::string_view Settings::get(std::string_view key, std::string_view otherwise) const {
  const auto found = values.find(key);
  return found == values.end() ? otherwise : found->second;
}

NameFilter Settings::selected_topics() const {
  return {get(kTopicsInclude, ".*"), fmt::format("__.*,{}", get(kTopicsExclude))};
}

NameFilter Settings::topics() const {
  NameFilter filter = selected_topics();
  for (const auto& [key, value] : values)
    if (key.starts_with(kStoppedPrefix)) filter.leave_out(key.substr(kStoppedPrefix.size()));
  return filter;
}

bool Settings::adds_topics() const {
  return get(kMirrorState) == state_name(State::kMirroring);
}

int64_t Settings::bytes_per_second() const {
  return config::parse_integer(get(kRate)).value_or(INT64_MAX);
}

config::Properties Settings::topic_configs() const {
  config::Properties configs;
  for (const auto& [key, value] : values)
    if (key.starts_with(kTopicConfigPrefix)) configs[key.substr(kTopicConfigPrefix.size())] = value;
  return configs;
}

std::map<std::string, Settings, std::less<>> read_mirrors(const ClusterImage& image) {
  std::map<std::string, Settings, std::less<>> mirrors;
  if (const ConfigValues* stored = image.configs(kSettingsResource.type, kSettingsResource.name))
    stored->for_each([&](const std::string& key, const std::string& value) {
      const size_t slash = key.find('/');
      mirrors[key.substr(0, slash)].values[key.substr(slash + 1)] = value;
    });
  return mirrors;
}

Status validate_mirror_name(std::string_view name) {
  if (is_legal_topic_name(name) && name.size() <= 100) return {};
  return invalid_request("The name of a mirror has 1 to 100 letters, digits, dots, hyphens or underscores.");
}

Status validate_setting(std::string_view key, std::string_view value) {
  constexpr size_t kLongestValue = 16 << 10;
  if (value.size() > kLongestValue)
    return invalid_config(fmt::format("{} is longer than {} bytes.", key, kLongestValue));
  if (key == kTopicsInclude || key == kTopicsExclude || key == kGroupsInclude || key == kGroupsExclude) {
    for (const auto& pattern : compile_patterns(value))
      if (!pattern->ok())
        return invalid_config(fmt::format(
            "{} needs regular expressions such as orders.*, separated by commas: {}", key, pattern->error()));
    return {};
  }
  if (key == kRate || key == kReplicationFactor) {
    const int64_t number = config::parse_integer(value).value_or(0),
                  largest = key == kRate ? INT64_MAX : INT16_MAX;
    if (number > 0 && number <= largest) return {};
    return invalid_config(fmt::format("{} must be a number from 1 to {}.", key, largest));
  }
  if (key == kSourceClusterId || key == kSourcePoint) return {};
  if (!key.starts_with(kTopicConfigPrefix))
    return invalid_config(fmt::format("A mirror has no setting {}.", key));
  key.remove_prefix(kTopicConfigPrefix.size());
  if (const config::Key* known = config::find(config::topic_keys(), key))
    return config::validate(*known, value);
  return invalid_config(fmt::format("Unknown topic config name: {}", key));
}

}  // namespace moldau::mirror
