// BlockingPool: where work goes that may wait for a disk (sync, cold reads, recovery, deletion), so that no
// lane ever does.
#pragma once
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>

#include "io/lane.h"

namespace moldau::io {

class BlockingPool {
 public:
  virtual ~BlockingPool() = default;
  // Runs `work` on a thread of the pool, then posts `done` to `back`. What `work` touches must be its own, or
  // immutable, or a File (which may be synced and read from the pool while its lane appends). Works may
  // overlap and finish in any order; whoever needs an order starts the second in the first one's `done`.
  virtual void run(Lane& back, Task work, Task done) = 0;

  // For short calls that requests wait for. They do not queue behind this pool's syncs.
  virtual BlockingPool& express() { return *this; }

  // Like run(), for work that returns a value, which `done` receives.
  template <class Work, class Done>
  void call(Lane& back, Work work, Done done) {
    auto value = std::make_shared<std::optional<std::invoke_result_t<Work&>>>();
    run(
        back, [value, work = std::move(work)]() mutable { value->emplace(work()); },
        [value, done = std::move(done)]() mutable { done(std::move(**value)); });
  }
};

}  // namespace moldau::io
