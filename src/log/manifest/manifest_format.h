// The files of a LogManifest. Pure.
//
// `manifest` has two slots of equal size, so that a write needs no disk space and a torn one spares the other slot. Each is a side
// file with lines of text. The mark is an empty file that Kafka and older releases delete when they load the log.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "log/manifest/log_manifest.h"

namespace moldau {

inline constexpr std::string_view kManifestFile = "manifest";

struct ManifestSlot {
  int64_t sequence = 0;  // counts the synced writes
  int64_t unsynced = 0;  // counts the writes since
  LogManifest manifest = {};

  // Never the slot of the previous synced write.
  int64_t index() const { return (sequence + (unsynced > 0 ? 1 : 0)) % 2; }
};

std::string format_manifest_slot(const ManifestSlot& slot);
std::optional<ManifestSlot> parse_manifest_file(std::string_view content);  // the latest intact slot

// The mark's name outlines the manifest, and so outlasts its loss.
struct ManifestMark {
  static ManifestMark of(const ManifestSlot& slot);  // which lists a segment
  auto operator<=>(const ManifestMark&) const = default;

  int64_t sequence = 0;  // the manifest has at least this one, so an old copy or a lost slot shows
  Offset log_start{0};
  Offset first_segment{0};
  Offset last_segment{0};
  int64_t segments = 0;
};

std::string manifest_mark_name(const ManifestMark& mark);
std::optional<ManifestMark> parse_manifest_mark_name(std::string_view name);

}  // namespace moldau
