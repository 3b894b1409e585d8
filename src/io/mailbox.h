// Mailbox: tasks for one lane from all other threads, in letters: what a lane sends to another within one
// turn travels as one, so that a post under load costs neither an atomic operation nor an allocation of its
// own.
//
// Senders push letters onto a lock-free stack, the lane takes the whole stack at once and turns it around. Only the
// sender that finds the stack empty has to wake the lane; posix/posix_lane.h has that protocol.
#pragma once
#include <atomic>
#include <memory>
#include <vector>

#include "io/lane.h"
#include "io/task_ring.h"

namespace moldau::io {

struct Letter {
  Letter* next = nullptr;
  Task first;
  std::vector<Task> more;
};

class Mailbox {
 public:
  Mailbox() = default;
  Mailbox(const Mailbox&) = delete;
  Mailbox& operator=(const Mailbox&) = delete;
  ~Mailbox() {
    TaskRing dropped;
    take(dropped);
  }

  // Any thread. True if the mailbox was empty.
  bool push(std::unique_ptr<Letter> sent) {
    Letter* letter = sent.release();
    Letter* head = head_.load(std::memory_order_relaxed);
    do {
      letter->next = head;
    } while (!head_.compare_exchange_weak(head, letter));
    return head == nullptr;
  }
  bool empty() const { return head_.load() == nullptr; }  // any thread

  // The thread that holds the lane. Appends all that is there, in the order of each sender.
  void take(TaskRing& into) {
    if (head_.load(std::memory_order_relaxed) == nullptr) return;
    Letter* stack = head_.exchange(nullptr);
    Letter* oldest = nullptr;
    while (stack) oldest = std::exchange(stack, std::exchange(stack->next, oldest));
    while (oldest) {
      const std::unique_ptr<Letter> letter(std::exchange(oldest, oldest->next));
      into.push(std::move(letter->first));
      for (Task& task : letter->more) into.push(std::move(task));
    }
  }

 private:
  alignas(64) std::atomic<Letter*> head_{nullptr};
};

}  // namespace moldau::io
