// MemberUsers: as whom the members of a shard's groups have logged in. Kafka's records have no field for that, so a new
// coordinator learns it from each member's next heartbeat.
// It may still have members that have left. It drops those that have been silent for kKept whenever it has doubled.
#pragma once
#include <absl/container/btree_map.h>

#include <string>

#include "base/time.h"

namespace moldau {

class MemberUsers {
 public:
  static constexpr Duration kKept = std::chrono::minutes(5);

  struct Member {
    std::string principal;
    Instant seen;
  };
  using Members = absl::btree_map<std::string, Member>;  // by member id

  void note(std::string_view group, std::string_view member, std::string principal, Instant now);
  const Members* of(std::string_view group) const;  // null: none

 private:
  static constexpr size_t kLeastToDrop = 64;

  absl::btree_map<std::string, Members> groups_;
  size_t size_ = 0, drop_at_ = kLeastToDrop;
};

}  // namespace moldau
