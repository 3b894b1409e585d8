// Collects a value from every data lane, without waiting for one that is stalled.
#pragma once
#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "replication/logs/hosted_logs.h"
#include "replication/partition/partitions.h"

namespace moldau {

inline std::vector<io::Lane*> lanes_of(Partitions& partitions) {
  std::vector<io::Lane*> lanes(partitions.lanes());
  for (size_t i = 0; i < lanes.size(); ++i) lanes[i] = &partitions.lane(i).lane();
  return lanes;
}

// Runs `read` on each lane. `done` runs on `home` with the values by lane; nullopt: no response within kStalledAfter. The
// caller keeps `timer`, and has one survey under way with it.
template <class Value, class Read>
void survey_lanes(io::Lane& home, Partitions& partitions, io::Timer& timer, const Read& read,
                  std::move_only_function<void(std::vector<std::optional<Value>>)> done) {
  struct State {
    std::vector<std::optional<Value>> values;
    decltype(done) then;
  };
  const auto state =
      std::make_shared<State>(std::vector<std::optional<Value>>(partitions.lanes()), std::move(done));
  const auto finish = [&timer](const std::shared_ptr<State>& over) {
    timer.cancel();
    std::exchange(over->then, nullptr)(std::move(over->values));
  };
  timer = home.after(kStalledAfter, [finish, weak = std::weak_ptr(state), state] {
    const auto call = finish;  // cancelling the timer destroys these captures
    call(weak.lock());
  });
  for (size_t i = 0; i < partitions.lanes(); ++i) {
    PartitionLane& lane = partitions.lane(i);
    lane.lane().run([&home, &lane, i, read, finish, weak = std::weak_ptr(state)] {
      home.run([i, finish, weak, value = read(lane)]() mutable {
        const auto open = weak.lock();
        if (!open || !open->then) return;
        open->values[i] = std::move(value);
        if (std::ranges::all_of(open->values, [](const auto& each) { return each.has_value(); }))
          finish(open);
      });
    });
  }
}

}  // namespace moldau
