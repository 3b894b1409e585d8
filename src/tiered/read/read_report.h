// ReadReport: the counters, the last failure and the damaged objects of remote reads. Owner: the tier lane.
#pragma once
#include "ports/tier_status.h"
#include "tiered/read/block_cache.h"

namespace moldau::tiered {

// BlockKey::position for the objects that have no blocks.
inline constexpr int64_t kManifestPosition = -2, kIndexesPosition = -1;

class ReadReport {
 public:
  explicit ReadReport(io::Runtime& runtime) : runtime_(runtime) {}

  ports::TierCounters& counters(const std::string& topic) { return topics_[topic]; }
  void count_lookup(bool hit) { ++(hit ? hits_ : misses_); }
  void note_failure(std::string message);
  // No segment has the offset. That is a failure only if it lasts.
  void note_hole(const NamedPartition& partition, Offset offset);
  void note_success() { failure_.clear(); }

  void note_damage(const BlockKey& key, ports::DamagedObject object);
  // Clears the positions from the key's up to `end`.
  void clear_damage(const BlockKey& key, int64_t end);
  // False again after some seconds, because the operator may have restored the object.
  bool is_damaged(const BlockKey& key) const;

  void keep_topics(const std::function<bool(const std::string&)>& exists);
  void add_to(ports::TierStatus& status) const;

 private:
  struct Damage {
    ports::DamagedObject object;
    Instant found_at;
  };

  io::Runtime& runtime_;
  std::map<std::string, ports::TierCounters> topics_;
  std::map<BlockKey, Damage> damage_;
  int64_t hits_ = 0, misses_ = 0;
  std::string failure_;
  Instant failed_at_{};
  Instant next_line_at_{};
  Instant holes_since_{}, last_hole_at_{};
};

}  // namespace moldau::tiered
