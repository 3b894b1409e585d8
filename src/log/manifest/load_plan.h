// What a start does with a log's directory (docs/internals/trusted-logs.md). Pure.
//
// The loader reads DirectoryFacts, takes the manifest or imports one, and then follows the LoadPlan.
#pragma once
#include <optional>
#include <vector>

#include "log/manifest/log_manifest.h"

namespace moldau {

struct DirectoryFacts {
  std::vector<ListedSegment> segments;  // the files, in order, with their sizes
  bool clean_shutdown = false;
  std::optional<Offset> recovery_point;  // from Kafka's checkpoint
  Offset journaled_end{0};
  Offset witnessed_end{0};  // 0 unless only the process has crashed
  bool only_copy = false;   // see LogOpen
};

// What Kafka's files, and those of format 3, say in place of a manifest.
struct ImportedClues {
  Offset log_start{0};
  Offset deleted_below{0};  // retention is known to have come this far
  std::optional<Offset> cleaned_to;
  std::optional<Offset> truncating_to;
  std::vector<DamageRow> damage;
};

// The result lists no segment.
LogManifest import_manifest(const DirectoryFacts& facts, ImportedClues clues);

struct LoadPlan {
  bool is_imported = false;
  bool trusts_files = false;  // otherwise the segments are scanned from the recovery point on
  Offset log_start{0};
  std::optional<Offset> recovery_point;  // none: unknown
  Offset known_end{0};                   // the log has had the records below it
  Offset durable_end{
      0};  // below it, bad bytes become a range that is repaired in place. Above it, the log ends at them
  // Segments that get an empty file and a damaged range. At the end of the log, a replica with an in-sync peer gets no range.
  std::vector<Offset> lost;
};

LoadPlan plan_load(const LogManifest& manifest, const DirectoryFacts& facts);

}  // namespace moldau
