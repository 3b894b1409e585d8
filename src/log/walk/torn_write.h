// Tells damage from a torn write, in bytes that are not known to be durable. Blocking.
//
// A write that did not reach the disk leaves a short file, or zeros up to the end of a sector. Other bad bytes were intact once.
#pragma once
#include "io/file_system.h"
#include "log/damage/log_damage.h"

namespace moldau {

// Uses only the bytes and the first offset of `range`.
io::IoResult<bool> looks_torn(const io::File& file, const DamagedRange& range);

}  // namespace moldau
