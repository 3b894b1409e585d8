// For a node without a remote store: refuses logs whose oldest records are only in tiered storage (KIP-405). As their leader, the
// node could not serve those records.
#pragma once
#include <optional>
#include <set>
#include <string>

#include "base/ids.h"
#include "base/result.h"
#include "io/file_system.h"

namespace moldau::server {

// Blocking and read-only. `root`: one of log.dirs. `tiered_topics`: those with remote.storage.enable=true; nullopt if
// the node has no readable metadata. What can't be read passes, because opening the directory reports it.
Status check_no_tiered_logs(io::FileSystem& files, const std::string& root,
                            const std::optional<std::set<Uuid>>& tiered_topics);

}  // namespace moldau::server
