// A library for LD_PRELOAD that counts a process's allocations and mutex locks, in the file that $CALL_COUNTS names. It sees only a
// dynamically linked mimalloc, which also frees the memory. bench/meter.py creates and reads the file.
#include <dlfcn.h>
#include <fcntl.h>
#include <mimalloc.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <atomic>
#include <cstdlib>
#include <new>

namespace {

struct CallCounts {
  std::atomic<uint64_t> allocations, allocated_bytes, locks;
};

constinit CallCounts counts_before_mapping;
constinit CallCounts* call_counts = &counts_before_mapping;

[[gnu::constructor]] void map_call_counts() {
  const char* path = std::getenv("CALL_COUNTS");
  const int file = path ? ::open(path, O_RDWR | O_CLOEXEC) : -1;
  if (file < 0) return;
  ::prctl(PR_SET_PTRACER, ::getppid());  // the benchmark's strace may attach
  void* mapping = ::mmap(nullptr, sizeof(CallCounts), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (mapping != MAP_FAILED) call_counts = static_cast<CallCounts*>(mapping);
  ::close(file);
}

size_t count_allocation(size_t bytes) {
  ++call_counts->allocations;
  call_counts->allocated_bytes += bytes;
  return bytes;
}

}  // namespace

void* operator new(size_t bytes) {
  return mi_new(count_allocation(bytes));
}
void* operator new[](size_t bytes) {
  return mi_new(count_allocation(bytes));
}
void* operator new(size_t bytes, const std::nothrow_t& /*tag*/) noexcept {
  return mi_new_nothrow(count_allocation(bytes));
}
void* operator new(size_t bytes, std::align_val_t alignment) {
  return mi_new_aligned(count_allocation(bytes), static_cast<size_t>(alignment));
}

extern "C" {

void* malloc(size_t bytes) noexcept {
  return mi_malloc(count_allocation(bytes));
}
void* calloc(size_t count, size_t bytes) noexcept {
  count_allocation(count * bytes);
  return mi_calloc(count, bytes);
}
void* realloc(void* old, size_t bytes) noexcept {
  return mi_realloc(old, count_allocation(bytes));
}
void* aligned_alloc(size_t alignment, size_t bytes) noexcept {
  return mi_aligned_alloc(alignment, count_allocation(bytes));
}

int pthread_mutex_lock(pthread_mutex_t* mutex) noexcept {
  static const auto lock =
      reinterpret_cast<int (*)(pthread_mutex_t*)>(::dlsym(RTLD_NEXT, "pthread_mutex_lock"));
  ++call_counts->locks;
  return lock(mutex);
}

}  // extern "C"
