// KeptMemory: memory that outlives its process, but not a reboot. It is on no disk, so no snapshot or copy of a directory
// contains it. A store to it needs no system call. Its methods are not for concurrent use.
#pragma once
#include <array>
#include <cstddef>
#include <cstdint>

#include "io/io_error.h"

namespace moldau::io {

class KeptMemory {
 public:
  using Page = std::array<int64_t, 512>;

  virtual ~KeptMemory() = default;
  virtual size_t pages() const = 0;
  virtual Page& page(size_t index) = 0;  // its address never changes
  virtual IoStatus add_page() = 0;       // of zeros
  // The next process finds no pages. This one can still use them.
  virtual void discard() = 0;
};

}  // namespace moldau::io
