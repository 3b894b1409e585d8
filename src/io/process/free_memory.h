// The allocator keeps the free memory of each thread for reuse, also after that thread has ended.
#pragma once

namespace moldau::io {

// Returns the free memory of ended threads to the system.
void release_free_memory();

}  // namespace moldau::io
