// The pause of retention and compaction that follows a recovery of the metadata. See docs/operate/recover.md.
#pragma once
#include <string_view>

namespace moldau {

inline constexpr std::string_view kCleanupPaused = "log.cleanup.paused";

}  // namespace moldau
