// Asks the store for a segment. The call follows the rules of ports::ObjectStore for lanes, callbacks and cancellation.
#pragma once
#include "ports/object_store.h"
#include "tiered/remote_segment.h"

namespace moldau::tiered {

enum class Presence {
  kPresent,  // its manifest
  kGone,
  kUnknown,  // the store has no note and no object of the partition, so it may be the wrong one
};

[[nodiscard]] ports::ObjectStore::Call probe_segment(ports::ObjectStore& store, std::string_view prefix,
                                                     const NamedPartition& partition,
                                                     const RemoteSegment& segment,
                                                     ports::ObjectStore::Done<Presence> done);

}  // namespace moldau::tiered
