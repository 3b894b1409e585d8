// The checked copy of an offset checkpoint. Kafka's format has no checksum, and one digit too high can delete records. Pure.
//
// The copy has the name under which every release, and Kafka, prepares the next checkpoint. So it exists only while the
// checkpoint is the one that it describes.
#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "log/state/checkpoint_files.h"

namespace moldau {

inline constexpr std::string_view kCheckpointCopySuffix = ".tmp";

std::string format_checkpoint_copy(std::string checkpoint_text);

// The offsets to use if the checkpoint's text differs from an intact copy; otherwise nullopt. After damage they are the copy's.
// If either file may be an older one, only the entries of both count, with the lower offset: that deletes nothing.
std::optional<OffsetCheckpoint> correct_by_copy(std::string_view text, std::string_view copy);

}  // namespace moldau
