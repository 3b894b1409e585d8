// The offsets of a deleted topic that can be undeleted. They wait under a name that no topic can have, because clients
// ask by name, and a new topic may take the old one (docs/internals/undelete.md). Pure.
#pragma once
#include <set>

#include "coordinator/group/common/effects.h"
#include "coordinator/group/offsets/offset_store.h"
#include "metadata/cluster_image.h"

namespace moldau {

inline constexpr std::string_view kKeptOffsetsPrefix = "deleted:";  // the topic's id follows
inline bool holds_kept_offsets(std::string_view topic) {
  return topic.starts_with(kKeptOffsetsPrefix);
}

struct KeptOffsetsPlan {
  Effects effects;
  std::set<std::pair<std::string, std::string>> restored;  // groups and topics
  bool awaits_transactions = false;  // one has offsets of a kept topic, so plan again when it has ended
};

// Sets offsets aside, brings them back, and removes those that can no longer return. `before` says which topic a record without an
// id was about; null: it is not known.
KeptOffsetsPlan move_kept_offsets(const OffsetStore& offsets, const ClusterImage& image,
                                  const ClusterImage* before);

}  // namespace moldau
