// OutputQueue: writes text to standard output or standard error without waiting for a reader. Any thread.
//
// A thread of the queue writes, because a reader or a disk may stall. If the output is a regular file and nothing is queued, the
// caller waits up to 2 ms for that thread, so that a crash loses no line while the disk works.
#pragma once
#include <memory>
#include <string_view>

#include "base/time.h"

namespace moldau::io {

class OutputQueue {
 public:
  static constexpr size_t kMaxQueuedBytes = size_t{4} << 20;

  explicit OutputQueue(int descriptor);
  OutputQueue(const OutputQueue&) = delete;
  OutputQueue& operator=(const OutputQueue&) = delete;
  ~OutputQueue();  // flushes

  // False: the queue is full, and the text was dropped.
  bool write(std::string_view text);
  // Waits until everything is written, or until the reader has taken nothing for a second.
  void flush();

 private:
  struct State;
  std::shared_ptr<State>
      state_;  // the thread shares it, and may outlive the queue in a write that never returns
};

}  // namespace moldau::io
