// Writer: packs the batches of many partitions into objects, lists them in indexes, and stores points.
//
// Invariants
//   WholePoints  an index is put after its objects, and a point after its indexes
//   OneWriter    a point is put only if no later writer had registered when its last index was there
// After an error, call resume() before anything else.
#pragma once
#include <array>
#include <deque>
#include <map>

#include "backup/chain.h"
#include "backup/store/catalog.h"

namespace moldau::backup {

using PartitionName = std::pair<std::string, int32_t>;

class Writer {
 public:
  static constexpr size_t kLifetimes = 5;
  // Partitions with the same number share objects, which therefore expire at about the same time.
  static size_t lifetime_of(int64_t retention_ms, bool is_compacted);

  explicit Writer(Bucket& bucket) : bucket_(bucket) {}

  struct Claimant {
    std::string cluster_id;
    uint64_t random = 0;
    bool is_once = false;  // then the earlier writer takes its place again, in resume()
  };
  // Takes the place of any earlier writer. INCONSISTENT_CLUSTER_ID: the backup is of another cluster.
  Status claim(Claimant claimant);
  Status check_claim();  // PRODUCER_FENCED: a later writer has taken this one's place

  struct Resumed {
    std::map<PartitionName, Chain> chains;
    std::optional<WallMs> newest_point;
    std::string damage;  // why there are no chains
  };
  Result<Resumed> resume();

  int64_t new_chain_id() { return (generation_ << 32) + chains_++; }
  // `chain` already includes the batches, which begin after `from`.
  Status add(const PartitionName& name, Chain& chain, size_t lifetime, Offset from, Bytes batches);
  bool has_large_index() const;
  Status commit();  // makes all that was added durable
  // Commits, and sets the point's last index.
  Status put_point(Point& point);

 private:
  using StoredChunk = decltype(decltype(Index::partitions)::value_type::chunks)::value_type;
  struct Changed {
    PartitionName name;
    Chain chain;
    size_t lifetime = 0;
    int64_t previous_index = kNoIndex;
    std::vector<StoredChunk> chunks{};
  };
  struct OpenObject {
    int32_t number = -1;  // in `objects_`
    std::string bytes;
  };

  std::string unique_name();
  Status upload(OpenObject& object);
  Status replay_indexes(const ListedIndexes& indexes, int64_t after, Resumed& resumed);

  Bucket& bucket_;
  Claimant claimant_;
  std::string key_;  // of this writer
  int64_t generation_ = 0, chains_ = 0, puts_ = 0;
  int64_t next_index_ = 0, next_point_ = 0;
  std::map<int64_t, Changed> changed_;  // by chain
  size_t chunks_ = 0;
  std::vector<std::string> objects_;
  std::array<OpenObject, kLifetimes> open_;
  std::deque<Bucket::Later> uploads_;
};

}  // namespace moldau::backup
