// Runs one piece of work on each of several lanes, and continues when all of them have replied.
#pragma once
#include <functional>
#include <memory>
#include <span>
#include <utility>
#include <vector>

#include "io/lane.h"

namespace moldau::io {

// Calls `work(i, reply)` on `lanes[i]`; all lanes share the one `work`. Each calls its `reply` once, at any time and on any
// lane. Then `done` runs on `home`, with the values in the order of `lanes`. It may run before gather() returns.
template <class Value, class Work, class Done>
void gather(Lane& home, std::span<Lane* const> lanes, Work work, Done done) {
  struct State {
    const Work work;
    std::move_only_function<void(std::vector<Value>)> done;  // this and the rest are used on `home` only
    std::vector<Value> values;
    size_t missing;
  };
  if (lanes.empty()) return home.run([done = std::move(done)]() mutable { done(std::vector<Value>()); });
  auto state = std::make_shared<State>(std::move(work), std::move(done), std::vector<Value>(lanes.size()),
                                       lanes.size());
  for (size_t i = 0; i < lanes.size(); ++i) {
    lanes[i]->run([state, i, &home] {
      state->work(i, [state, i, &home](Value value) {
        home.run([state, i, value = std::move(value)]() mutable {
          state->values[i] = std::move(value);
          if (--state->missing == 0) std::exchange(state->done, nullptr)(std::move(state->values));
        });
      });
    });
  }
}

// The same without values: `work(i, finished)` gets a Task.
template <class Work>
void fan_out(Lane& home, std::span<Lane* const> lanes, Work work, Task done) {
  struct Nothing {};
  gather<Nothing>(
      home, lanes,
      [work = std::move(work)](size_t i, auto reply) {
        work(i, Task([reply = std::move(reply)] { reply(Nothing{}); }));
      },
      [done = std::move(done)](const std::vector<Nothing>& /*values*/) mutable { done(); });
}

}  // namespace moldau::io
