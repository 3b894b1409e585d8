// TopicSweeper: marks the segments of deleted topics for deletion, and removes their leader notes. It waits while a topic can be
// undeleted.
//
// A topic that is missing from the image need not be deleted: the image may lag, or the metadata may come from a backup.
// Invariant "proven deletion": segments are marked only if
//   * this broker saw the topic, not during a restore, in an earlier image of the same history and metadata log, and
//   * the controller does not know the topic's id after the segments were read. A restore may have brought the id back.
#pragma once

#include "tiered/catalog/catalog_snapshot.h"
#include "tiered/catalog/catalog_tables.h"

namespace moldau::tiered {

class TopicSweeper {
 public:
  // `on_known` runs when known() changes.
  TopicSweeper(const CatalogParts& parts, const MetadataTopic& topic, CatalogTables& tables,
               ports::ObjectStore& store, std::function<void()> on_known);

  void resume(KnownTopics known) { known_ = std::move(known); }
  const KnownTopics& known() const { return known_; }
  void on_image();
  void on_table(const TopicPartition& partition);

 private:
  struct Removal {  // of a topic that the image lacks
    Instant began;
    Instant due;
    bool busy = false;
    bool has_removed_notes = false;
    ports::ObjectStore::Call call{};
    io::Lifetime lifetime{};
  };
  using Marks = std::vector<std::pair<NamedPartition, std::vector<RemoteSegment>>>;
  struct Remains {        // of a topic in the catalog
    std::string name;     // empty if the topic has no segment left
    size_t unmarked = 0;  // segments whose deletion has not started
    Marks marks;          // for those of them that this broker marks next
  };

  void remember(const TopicImage& topic);
  bool has_vanished(const Uuid& id) const;
  void begin(const Uuid& id);
  void run();
  Remains remains_of(const Uuid& id, Duration age) const;
  void step(const Uuid& id, Removal& removal);
  // Runs `next` if the controller does not know the topic.
  void confirm(const Uuid& id, Removal& removal, io::Task next);
  void mark(Removal& removal, Marks marks);
  void remove_notes(const Uuid& id, Removal& removal, bool is_last);
  void pause(Removal& removal, Duration delay);

  const CatalogParts& parts_;
  const MetadataTopic& topic_;
  CatalogTables& tables_;
  ports::ObjectStore& store_;
  std::function<void()> on_known_;
  KnownTopics known_;
  ClusterImage scanned_;  // the image for which known_ was last updated
  std::map<Uuid, Removal> removals_;
  CatalogAlarm alarm_;
};

}  // namespace moldau::tiered
