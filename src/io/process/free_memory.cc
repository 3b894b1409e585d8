#include "io/process/free_memory.h"

// Null in a build without mimalloc.
extern "C" [[gnu::weak]] void mi_collect(bool force);

namespace moldau::io {

void release_free_memory() {
  if (mi_collect) mi_collect(true);
}

}  // namespace moldau::io
