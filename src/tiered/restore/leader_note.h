// LeaderNote: what a restore needs and the manifests lack. A leader stores it as JSON under
//   <prefix>moldau.leaders/<topic>-<topic id>/<partition>/<leader epoch, 10 digits>.json
// The epoch in the key keeps a former leader from overwriting its successor's note.
#pragma once
#include <map>
#include <optional>

#include "base/result.h"
#include "tiered/remote_segment.h"

namespace moldau::tiered {

struct LeaderNote {
  LeaderEpoch epoch{0};
  Offset log_start{0};
  int32_t partition_count = 1;
  int32_t replication_factor = 1;
  std::map<std::string, std::string> configs;  // set on the topic itself
  std::vector<EpochEntry>
      epoch_history{};       // the leader's; it shows which segments an unclean election has discarded
  Offset uploaded_end{0};    // the store had the log up to here; 0: unknown
  std::string cluster_id{};  // empty: unknown

  bool operator==(const LeaderNote&) const = default;
};

// Where the epochs above this one begin.
std::optional<Offset> fork_after(LeaderEpoch epoch, EpochHistory epoch_history);

// These end with a slash.
std::string leader_note_root(std::string_view prefix);
std::string leader_note_prefix(std::string_view prefix, const NamedPartition& partition);

std::string leader_note_key(std::string_view prefix, const NamedPartition& partition, LeaderEpoch epoch);
std::string format_leader_note(const LeaderNote& note);
Result<LeaderNote> parse_leader_note(std::string_view text);

}  // namespace moldau::tiered
