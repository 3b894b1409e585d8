// The target of an unfinished move, which is about to take the place of its missing source.
#pragma once
#include <string>

#include "io/file_system.h"

namespace moldau {

// Blocking. Durably sets LogDamage::replaces_missing_log() for a log that is not loaded.
io::IoStatus mark_as_half_copied(io::FileSystem& files, const std::string& directory);

}  // namespace moldau
