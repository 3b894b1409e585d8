// The target of an unfinished move, which is about to take the place of its missing source.
#pragma once
#include <string>

#include "io/file_system.h"

namespace moldau {

// Blocking. Durably gives a log that is not loaded the status kReplacement.
io::IoStatus mark_as_half_copied(io::FileSystem& files, const std::string& directory);

}  // namespace moldau
