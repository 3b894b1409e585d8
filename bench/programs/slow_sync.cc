// A library for LD_PRELOAD that adds the latency of a network volume to each sync.
#include <sys/syscall.h>
#include <unistd.h>

namespace {

int sync_late(long call, int descriptor) {
  constexpr useconds_t kLatencyUs = 2000;
  ::usleep(kLatencyUs);
  return static_cast<int>(::syscall(call, descriptor));
}

}  // namespace

extern "C" int fsync(int descriptor) {
  return sync_late(SYS_fsync, descriptor);
}
extern "C" int fdatasync(int descriptor) {
  return sync_late(SYS_fdatasync, descriptor);
}
