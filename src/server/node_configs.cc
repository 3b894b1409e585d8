#include "server/node_configs.h"

#include <algorithm>
#include <utility>

#include "config/ignored_keys.h"

namespace moldau::server {
namespace {

constexpr std::string_view kLevels[] = {"TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"};

}  // namespace

std::vector<ports::LoggerLevel> NodeConfigs::loggers() const {
  std::vector<ports::LoggerLevel> all;
  const auto add = [&](std::string_view name) {
    all.push_back({std::string(name), std::string(kLevels[static_cast<size_t>(levels_.of(name))])});
  };
  for (std::string_view component : io::LogLevels::components()) add(component);
  add(io::LogLevels::kRoot);
  std::ranges::sort(all, {}, &ports::LoggerLevel::name);
  return all;
}

bool NodeConfigs::set_logger(std::string_view name, std::optional<std::string_view> level) {
  if (!level) return levels_.set(name, std::nullopt);
  const auto at = std::ranges::find(kLevels, *level);
  if (at == std::end(kLevels)) return false;
  return levels_.set(name, static_cast<io::Level>(at - std::begin(kLevels)));
}

std::vector<std::string> NodeConfigs::new_ignored_keys(const ClusterImage& image) {
  std::vector<std::string> warnings =
      config::ignored_key_warnings(ports::broker_values(options_.given, image, options_.node_id),
                                   {options_.node_id, options_.is_broker, options_.is_controller});
  const std::vector<std::string> before = std::exchange(ignored_keys_, warnings);
  std::erase_if(warnings,
                [&](const std::string& text) { return std::ranges::find(before, text) != before.end(); });
  return warnings;
}

}  // namespace moldau::server
