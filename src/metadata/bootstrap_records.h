// The records that a new cluster begins with.
#pragma once
#include <map>
#include <string>

#include "base/result.h"
#include "metadata/record_buffer.h"

namespace moldau {

// Those of a cluster that Apache Kafka's nodes can be members of, too: metadata.version first, at Kafka's latest level, then each
// other feature at its latest. A level of 0 needs no record.
RecordBuffer default_bootstrap_records();
// Those of a cluster that was never formatted: its metadata.version is one at which the log has the cluster's id (KIP-1262).
// The id isn't among them: the first active controller makes it.
RecordBuffer unformatted_bootstrap_records();

using ChosenLevels = std::map<std::string, int16_t, std::less<>>;
// The first, with these features at these levels, and with the cluster's id where metadata.version has a record for it; empty:
// without. INVALID_CONFIG, in a sentence: a feature that this release doesn't support at that level. kraft.version is said by the
// quorum's own records.
Result<RecordBuffer> bootstrap_records(const ChosenLevels& chosen, std::string_view cluster_id = {});

// Returns whether `records` had a level for the feature.
bool remove_feature_level(RecordBuffer& records, std::string_view feature);

}  // namespace moldau
