// Poller: a lane's epoll instance. It waits for descriptors, for one kernel timer and for wake().
//
// A descriptor is registered once, edge-triggered, and its Watch remembers whether it is ready. So waiting for a socket
// makes no system call.
// Owner: the lane, except where noted.
//
// Invariants
//   P1  a direction is ready from its event until the user reports that the kernel has nothing more (not_ready)
//   P2  events and queued tasks name a watch by slot and generation, so those of a destroyed watch are ignored
#pragma once
#include <sys/epoll.h>

#include <array>
#include <cstdint>
#include <vector>

#include "io/posix/descriptor.h"
#include "io/task_ring.h"

namespace moldau::io {

class Poller {
 public:
  enum Direction : uint8_t { kRead, kWrite };

  // Watches a descriptor that it does not own. Closing the descriptor ends the registration.
  class Watch {
   public:
    // If the kernel refuses, error() is the errno, and both directions are ready.
    Watch(Poller& poller, int descriptor);
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

    int error() const { return error_; }
    // Queues the task on the lane once the direction is ready. The next call may still find nothing.
    void when_ready(Direction direction, Task task);
    // A call has returned EAGAIN.
    void not_ready(Direction direction) { ready_[direction] = false; }
    // A read has returned fewer bytes than it had space for.
    void read_was_short() {
      if (!read_until_eagain_) not_ready(kRead);
    }
    // Ends the registration of a descriptor that stays open.
    void unregister(int descriptor);

   private:
    friend class Poller;

    Poller& poller_;
    const uint64_t id_;
    int error_ = 0;
    std::array<bool, 2> ready_{};
    // The end of the stream, an error or urgent data may follow a short read without another event.
    bool read_until_eagain_ = false;
    std::array<Task, 2> waits_;
  };

  // Throws std::system_error if the process is out of descriptors.
  explicit Poller(TaskRing& queue);

  // Collects events. It touches only the buffer that dispatch() reads, so a thread may call it while another has the lane.
  void collect(bool block);
  // Queues the tasks that wait for the collected events. True if the kernel may have more.
  bool dispatch();
  // Any thread. Ends the current or next collect().
  void wake();
  // Makes collect() return at `when` or earlier. Instant::max() means never.
  void wake_at(Instant when, Instant now);
  // Destroys all waiting tasks.
  void drop_waits();

 private:
  struct Slot {
    Watch* watch = nullptr;
    uint32_t generation = 0;
  };
  static constexpr size_t kMaxEvents = 32;  // for one turn of the lane

  uint64_t add(Watch& watch);
  Watch* find(uint64_t id) const;
  int subscribe(int descriptor, uint32_t events, uint64_t id);
  void set_ready(Watch& watch, Direction direction);
  void queue_wait(const Watch& watch, Direction direction);

  TaskRing& queue_;
  const Descriptor epoll_, wakes_, timer_;
  std::vector<Slot> slots_;
  std::vector<uint32_t> free_slots_;
  Instant timer_due_ = Instant::max();
  Instant timer_set_at_;
  std::array<epoll_event, kMaxEvents> events_{};
  size_t collected_ = 0;
};

}  // namespace moldau::io
