// CatalogTables: the segment tables, from the records that the reader delivers.
//
// If a shard loses records that this broker has read (an unclean election, a wiped disk, a deleted topic), the shard is read again. The
// segments that it lacks then are written back, unless the store shows that they are gone. Only then is the shard loaded again.
#pragma once
#include "ports/object_store.h"
#include "tiered/catalog/catalog_requests.h"
#include "tiered/catalog_state.h"

namespace moldau::tiered {

class CatalogTables {
 public:
  CatalogTables(const CatalogParts& parts, const MetadataTopic& topic, ports::ObjectStore& store,
                Catalog::Listener listener);

  void resume(const ShardPositions& positions, CatalogState state);  // before the first image
  void on_image();

  // See Catalog.
  std::optional<SegmentTable> table(const TopicPartition& partition) const;
  void add_later_epoch(const NamedPartition& partition, const RemoteSegment& segment, LeaderEpoch epoch);
  void set_lost(const NamedPartition& partition, const RemoteSegment& segment, bool lost);
  void catch_up(const TopicPartition& partition, Catalog::Done done);
  void write(const NamedPartition& partition, std::vector<RemoteSegment> segments, Catalog::Done done);

  bool is_loaded(const TopicPartition& partition) const;
  bool are_all_loaded() const;
  bool is_recovering() const { return !lost_.tables().empty(); }
  const CatalogState& state() const { return state_; }
  ShardPositions positions() const { return reader_.positions(); }
  std::string error() const;

 private:
  struct Load {  // of one shard; erasing it cancels its callbacks
    std::vector<std::pair<NamedPartition, RemoteSegment>> missing;
    std::vector<ports::ObjectStore::Call> calls;
    size_t waiting = 0;
    std::string error;
    io::Timer retry;
    io::Lifetime lifetime;
  };

  void on_record(SegmentRecord record);
  void on_reset(std::optional<size_t> shard);
  void publish();
  void load(size_t shard);
  void find_missing(size_t shard);
  void write_back_missing(size_t shard);
  void write_back(size_t shard, const NamedPartition& partition, const RemoteSegment& segment, bool is_gone);
  void on_written_back(size_t shard, const Status& status);
  void finish_load(size_t shard);
  std::vector<std::string> records_for(const NamedPartition& partition, std::vector<RemoteSegment> segments,
                                       bool may_revive) const;

  const CatalogParts& parts_;
  const MetadataTopic& topic_;
  ports::ObjectStore& store_;
  Catalog::Listener listener_;
  CatalogState state_;
  CatalogState lost_;                              // the tables from before a reset
  std::map<TopicPartition, SegmentTable> before_;  // the tables that changed, as the listener last saw them
  bool started_ = false;
  std::map<size_t, Load> loads_;
  CatalogReader reader_;
  CatalogRequests requests_;
};

}  // namespace moldau::tiered
