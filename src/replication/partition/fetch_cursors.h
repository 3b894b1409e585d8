// FetchCursors: the partitions of a fetch subscription, and which of them have to be read. Owner: the subscription's lane.
//
// A partition is idle if its cursor stands where the last read ended and that read was settled (ports::FetchOutcome).
// Invariant: a partition that isn't idle is due, is being read, or is marked in the watch.
#pragma once
#include <absl/container/flat_hash_map.h>

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "ports/partitions.h"
#include "replication/waits/fetch_watch.h"

namespace moldau {

class FetchCursors {
 public:
  struct Entry {
    ports::FetchCursor* cursor = nullptr;
    ports::FetchPart last_read{};
    std::optional<Offset> idle_at{};
    bool reading = false;
  };

  explicit FetchCursors(io::Lane& lane) : lane_(lane) {}

  // ---- between fetches
  void put(ports::FetchCursor& cursor);
  void remove(const TopicPartition& id);

  // ---- one fetch: begin, then any number of passes, then end
  void begin(const ports::FetchRequest& request);
  const std::shared_ptr<FetchWatch>& watch() const { return watch_; }
  // What a pass reads, by turn: the partitions of the earlier passes, and those that have changed since.
  std::span<Entry* const> next_pass();
  // Takes the outcomes of the last pass.
  std::vector<ports::Fetched> end(std::vector<ports::FetchOutcome> outcomes);

 private:
  struct Reader {  // what an outcome depends on besides the part
    std::optional<ports::FetchingReplica> replica;
    bool read_committed = false;
    bool any_replica = false;
    std::string rack;
    bool operator==(const Reader&) const = default;
  };

  io::Lane& lane_;
  Reader reader_;
  std::shared_ptr<FetchWatch> watch_;
  absl::flat_hash_map<TopicPartition, Entry> entries_;
  std::vector<TopicPartition> due_;  // may name a partition twice, or one that is idle or removed
  std::vector<Entry*> reading_;
};

}  // namespace moldau
