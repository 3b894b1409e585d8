// Blocking disk calls in several threads, for a caller that cannot wait on a lane. A file system serves concurrent syncs together.
#pragma once
#include <cstddef>
#include <functional>

#include "io/io_error.h"

namespace moldau::io {

// Makes the calls 0 to count - 1, and begins no more after one has failed. Returns when none runs.
// The caller's thread is one of `threads`. Ask FileSystem::usable_threads() for that number.
IoStatus call_overlapped(size_t count, size_t threads, const std::function<IoStatus(size_t)>& call);

}  // namespace moldau::io
