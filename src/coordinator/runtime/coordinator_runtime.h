// CoordinatorRuntime: everything that coordinators have in common, for any type of shard (shard.h). ShardTable loads the shards
// and routes keys. This class runs operations on them.
//
// Call a method on `from`, which may be any lane. The operation runs on the shard's lane, and `done` runs once on `from`, possibly
// before the method returns. If the shard is not active, the operation does not run, and the result is NOT_COORDINATOR or
// COORDINATOR_LOAD_IN_PROGRESS.
#pragma once
#include <concepts>
#include <span>
#include <type_traits>

#include "coordinator/runtime/shard_table.h"
#include "io/fan_out.h"

namespace moldau {

template <std::derived_from<Shard> S>
class CoordinatorRuntime : public ShardTable {
 public:
  CoordinatorRuntime(Parts parts, std::function<std::unique_ptr<S>(const ShardIdentity&)> factory)
      : ShardTable(std::move(parts), std::move(factory)) {}

  // `plan(S&, ShardOperation&)` returns a Result<Value>. `done` gets it once everything that the shard has appended is committed.
  // So a read, too, never returns state that could still be lost.
  template <class Value, class Plan>
  void run(io::Lane& from, ShardPlace place, Plan plan, ShardReply<Value> done) {
    start<Value>(
        from, place,
        [plan = std::move(plan)](S& shard, ShardOperation& operation, ShardReply<Value> reply) mutable {
          operation.respond<Value>(std::move(reply), plan(shard, operation));
        },
        std::move(done));
  }

  // Like run(), but the plan's records belong to the writer's transaction. The errors of its verification come on top.
  template <class Value, class Plan>
  void run_in_transaction(io::Lane& from, ShardPlace place, TransactionalWriter writer, Plan plan,
                          ShardReply<Value> done) {
    with_host<Value>(
        from, place,
        [writer = std::move(writer), plan = std::move(plan)](ShardHost& host,
                                                             ShardReply<Value> reply) mutable {
          host.operate_in_transaction(
              std::move(writer), [plan = std::move(plan), reply = std::move(reply)](
                                     const std::expected<ShardHost::Active, ErrorCode>& active) mutable {
                if (!active) return reply(fail(active.error()));
                active->operation.respond<Value>(std::move(reply),
                                                 plan(static_cast<S&>(active->shard), active->operation));
              });
        },
        std::move(done));
  }

  // For a request that a later operation may complete. `begin(S&, ShardOperation&, ShardReply<Value>)` keeps the reply in the
  // shard, which passes it to ShardOperation::respond() or fails it in on_unloaded().
  template <class Value, class Begin>
  void start(io::Lane& from, ShardPlace place, Begin begin, ShardReply<Value> done) {
    with_host<Value>(
        from, place,
        [place, begin = std::move(begin)](ShardHost& host, ShardReply<Value> reply) mutable {
          host.operate([&](Shard& shard, ShardOperation& operation) {
            if (place.may_be_outdated) host.waive_lease();
            begin(static_cast<S&>(shard), operation, std::move(reply));
          });
        },
        std::move(done));
  }

  // One operation at each place: `plan(S&, ShardOperation&, index of the place)`, which lanes call concurrently. `done` gets a
  // vector of the results, in the order of `places`.
  template <class Value, class Plan, class Done>
  void run_at_each(io::Lane& from, const std::vector<ShardPlace>& places, Plan plan, Done done) {
    std::vector<io::Lane*> lanes;
    lanes.reserve(places.size());
    for (const ShardPlace& place : places) lanes.push_back(place.lane);
    io::gather<Result<Value>>(
        from, lanes,
        [this, places, plan = std::move(plan)](size_t i, auto reply) {
          // This is already the shard's lane, so the plan runs before run() returns.
          this->template run<Value>(
              *places[i].lane, places[i],
              [&](S& shard, ShardOperation& operation) { return plan(shard, operation, i); },
              std::move(reply));
        },
        std::move(done));
  }

  // For a request with several keys: one operation for each of their shards. `plan(S&, ShardOperation&, indexes)` gets the indexes
  // of the shard's keys. `done` gets a vector of KeysResult.
  template <class Value>
  struct KeysResult {
    std::vector<size_t> indexes;
    Result<Value> result;
  };
  template <class Value, class Plan, class Done>
  void run_for_keys(io::Lane& from, std::span<const std::string_view> keys, Plan plan, Done done) {
    std::map<PartitionId, size_t> positions;
    std::vector<ShardPlace> places;
    const auto indexes = std::make_shared<std::vector<std::vector<size_t>>>();
    for (size_t i = 0; i < keys.size(); ++i) {
      const ShardPlace place = place_of(from, keys[i]);
      const auto [at, is_first] = positions.try_emplace(place.partition, places.size());
      if (is_first) {
        places.push_back(place);
        indexes->emplace_back();
      }
      (*indexes)[at->second].push_back(i);
    }
    run_at_each<Value>(
        from, places,
        [indexes, plan = std::move(plan)](S& shard, ShardOperation& operation, size_t i) {
          return plan(shard, operation, std::span<const size_t>((*indexes)[i]));
        },
        [indexes, done = std::move(done)](std::vector<Result<Value>> results) mutable {
          std::vector<KeysResult<Value>> out;
          out.reserve(results.size());
          for (size_t i = 0; i < results.size(); ++i)
            out.push_back({std::move((*indexes)[i]), std::move(results[i])});
          done(std::move(out));
        });
  }

 private:
  // Calls `use(ShardHost&, ShardReply<Value>)` on the shard's lane, if the shard is active.
  template <class Value, class Use>
  void with_host(io::Lane& from, ShardPlace place, Use use, ShardReply<Value> done) {
    ASSERT(from.inside(), "operations start on the caller's lane");
    place.lane->run([this, &from, place, use = std::move(use), done = std::move(done)]() mutable {
      ShardReply<Value> reply = [&from, done = std::move(done)](Result<Value> result) mutable {
        from.run([done = std::move(done), result = std::move(result)]() mutable { done(std::move(result)); });
      };
      const auto host = active_host(place);
      if (!host) return reply(std::unexpected(host.error()));
      use(**host, std::move(reply));
    });
  }
};

}  // namespace moldau
