// Restore: brings topics of a point into a cluster, as a mirror without a source (docs/internals/backup.md). The topics are read-only
// until finish(). Each step may be repeated, also by another process.
#pragma once
#include <set>

#include "backup/restore/loader.h"
#include "config/properties.h"

namespace moldau::backup {

using SavedTopic = decltype(Point::topics)::value_type;

struct RestoredTopic {
  const SavedTopic* saved = nullptr;
  std::string name;  // in this cluster. Under a new one, it gets no positions
};

// The mirrors of unfinished restores, as the times of their points and the names of their topics.
Result<std::map<WallMs, std::set<std::string>>> unfinished_restores(client::Cluster& cluster);

Status restore_credential(client::Cluster& cluster, const decltype(Point::credentials)::value_type& saved);

class Restore {
 public:
  struct Parts {
    client::Cluster& cluster;
    Bucket& bucket;
    const Point& point;
    std::vector<RestoredTopic> topics;
    int32_t replication_factor =
        -1;  // -1: the saved one, as far as there are brokers, but at least the cluster's default
    client::Warn warn;
    Loader::OnProgress on_progress;
  };
  explicit Restore(Parts parts);

  // Changes nothing, and returns the bytes to restore. Call it first.
  Result<int64_t> check();
  bool continues() const { return !ids_.empty(); }
  int64_t groups() const;  // that get positions
  Status create_topics();
  Status load();
  Status commit_positions();
  Status finish();

 private:
  Status find_own_topics();
  Status check_names_are_free();
  Status check_groups_are_empty();
  Status read_abilities();
  Status create_mirror();
  Status create(std::span<const RestoredTopic* const> topics, bool validate_only);
  Status create_missing(bool validate_only);
  Status grow(const RestoredTopic& topic);
  int16_t factor_of(const SavedTopic& saved) const;
  config::Properties configs_of(const RestoredTopic& topic);
  std::vector<Loader::Target> targets() const;
  const RestoredTopic* with_positions(int32_t saved_number) const;

  const Parts p_;
  const std::string mirror_;
  std::vector<const RestoredTopic*> by_saved_number_;
  std::map<std::string, Uuid> ids_;  // of the topics that this restore has created
  std::set<std::string> ending_;     // those of them that are complete
  int32_t default_factor_ = 1;
  bool has_tiering_ = false;
  std::set<std::string> warned_;
};

}  // namespace moldau::backup
