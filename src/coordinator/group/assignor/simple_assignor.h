// The assignor of share groups (KIP-932). Unlike the others, it may give a partition to several members.
//
// Topics with the same subscribers form a pool. With M subscribers and P partitions, each partition gets ceil(M / P) members,
// and the members' counts differ by at most one. Members keep their partitions as far as those numbers allow.
#pragma once
#include "coordinator/group/assignor/assignor.h"

namespace moldau::assignor {

inline constexpr std::string_view kSimpleName = "simple";
inline constexpr std::string_view kSimpleJavaClass =
    "org.apache.kafka.coordinator.group.assignor.SimpleAssignor";

struct SharingMember {
  std::vector<Uuid> topics;              // each once
  const Assignment* previous = nullptr;  // its last target assignment, if it has one
};

// Returns one assignment for each member, in the members' order. Only `partitions` are assigned.
std::vector<Assignment> assign_simple(const std::vector<SharingMember>& members,
                                      const Assignment& partitions);

}  // namespace moldau::assignor
