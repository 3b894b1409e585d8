// Settings: what a mirror copies, and how fast. They are stored as NAME/KEY in the configuration of a broker id that no node can have.
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "config/properties.h"
#include "metadata/cluster_image.h"

namespace re2 {
class RE2;
}

namespace moldau::mirror {

inline constexpr ConfigResourceView kSettingsResource{ConfigType::kBroker, "-2"};

inline constexpr std::string_view kTopicsInclude = "topics.include", kTopicsExclude = "topics.exclude";
inline constexpr std::string_view kGroupsInclude = "groups.include", kGroupsExclude = "groups.exclude";
inline constexpr std::string_view kRate = "mirror.replication.throttled.rate";
inline constexpr std::string_view kReplicationFactor = "replication.factor";
inline constexpr std::string_view kTopicConfigPrefix = "config.";
inline constexpr std::string_view kStoppedPrefix =
    "stopped.";  // of a topic that stays out, even if it is deleted here
inline constexpr std::string_view kSourceClusterId = "source.cluster.id";
// The point of a restore. No broker reads such a source: `moldau backup restore` sends the batches.
inline constexpr std::string_view kSourcePoint = "source.backup.point";
inline constexpr std::string_view kMirrorState = "state";  // of the last command for all topics

// Selects names by two lists of regular expressions.
class NameFilter {
 public:
  NameFilter(std::string_view include, std::string_view exclude);
  void leave_out(std::string name) { left_out_.insert(std::move(name)); }
  bool matches(std::string_view name) const;

 private:
  std::vector<std::shared_ptr<const re2::RE2>> include_, exclude_;
  std::set<std::string, std::less<>> left_out_;
};

struct Settings {
  config::Properties values;

  bool operator==(const Settings&) const = default;
  std::string_view get(std::string_view key, std::string_view otherwise = {}) const;
  NameFilter selected_topics() const;  // never names that start with two underscores
  NameFilter topics() const;           // the same without those that have stopped
  NameFilter groups() const { return {get(kGroupsInclude, ".*"), get(kGroupsExclude)}; }
  bool adds_topics() const;
  bool is_restore() const { return values.contains(kSourcePoint); }
  int64_t bytes_per_second() const;
  config::Properties topic_configs() const;
};

std::map<std::string, Settings, std::less<>> read_mirrors(const ClusterImage& image);

Status validate_mirror_name(std::string_view name);  // it is part of a file name
Status validate_setting(std::string_view key, std::string_view value);

}  // namespace moldau::mirror
