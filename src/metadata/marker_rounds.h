// The markers in a deleted topic's note, by deletion. A topic may be deleted again before its leaders have appended them.
#pragma once
#include <map>
#include <vector>

#include "base/transaction.h"
#include "metadata/cluster_image.h"

namespace moldau {

// By the first leader epoch after the undelete: they end the transactions that began before it.
using MarkerRounds = std::map<LeaderEpoch, std::vector<TransactionMarker>>;
MarkerRounds marker_rounds(const ClusterImage& image, const Uuid& id);

}  // namespace moldau
