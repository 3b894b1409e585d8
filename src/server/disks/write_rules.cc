#include "server/disks/write_rules.h"

#include "log/journal/journal_format.h"
#include "log/manifest/manifest_format.h"
#include "log/state/segment_names.h"
#include "metadata/topic_names.h"

namespace moldau::server {

io::WriteRule write_rule_of(std::string_view path) {
  using io::Urgency;
  if (path.starts_with("remote-log-metadata.cache")) return {};  // large, and disposable
  if (path == kNewJournalFile) return {.use = io::SpaceUse::kNewData};
  const size_t slash = path.find('/');
  if (slash == std::string_view::npos) return {.urgency = Urgency::kNode};
  const std::string_view directory = path.substr(0, slash), name = path.substr(slash + 1);
  const std::string_view topic = directory.substr(0, directory.rfind('-'));
  if ((directory.ends_with("-future") && !name.starts_with(kManifestFile)) ||
      directory == "remote-log-index-cache")
    return {.use = io::SpaceUse::kNewData};
  // The metadata log is only copied for a repair, without which the node cannot start and free space.
  if (name.ends_with(kCleanedSuffix))
    return topic == kClusterMetadataTopic ? io::WriteRule{} : io::WriteRule{.use = io::SpaceUse::kCompaction};
  if (name.ends_with(kRemovedBatchesSuffix)) return {};
  if (name.ends_with(kDeletedSuffix))
    return {.urgency = Urgency::kRetention, .takes_spare = true};  // see SegmentRemoval
  const int64_t ahead_bytes = name.ends_with(kLogSuffix) ? 256 << 10 : 0;
  // The quorum can do without a new snapshot.
  if (topic == kClusterMetadataTopic && !name.ends_with(".part"))
    return {
        .urgency = Urgency::kNode, .is_metadata_log = true, .ahead_bytes = ahead_bytes, .takes_spare = true};
  // Enough for 200 transaction markers. The partition refuses producers once the disk is known to be full.
  constexpr int64_t kMaxMarkerBytes = 16 << 10;
  if (name.ends_with(kLogSuffix) && !is_internal_topic(topic) && topic != kRemoteLogMetadataTopic)
    return {.urgency = Urgency::kPartition, .max_urgent_bytes = kMaxMarkerBytes};
  return {.urgency = Urgency::kPartition, .ahead_bytes = ahead_bytes};
}

}  // namespace moldau::server
