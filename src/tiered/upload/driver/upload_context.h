// UploadContext: what all led partitions of a broker share. Owner: the tier lane.
#pragma once
#include "config/tier/tier_options.h"
#include "io/runtime.h"
#include "metadata/cluster_image.h"
#include "ports/object_store.h"
#include "ports/tier_status.h"
#include "tiered/catalog/catalog.h"
#include "tiered/upload/driver/transfer_limits.h"

namespace moldau::tiered {

struct UploadContext {
  io::Runtime& runtime;
  ports::ObjectStore& store;
  Catalog& catalog;
  const config::TierOptions& options;
  BrokerId self;
  std::string cluster_id;

  io::Lane& lane = runtime.tier_lane();
  std::shared_ptr<const ClusterImage> image{};
  TransferSlots upload_slots{lane};
  TransferSlots note_slots{lane};
  CopyQuota quota{lane};
  std::map<std::string, ports::TierCounters> counters{};  // by topic
};

}  // namespace moldau::tiered
